---
- name: Wait until PostgreSQL has its primary and all standbys
  freehold.platform.patroni_member:
    state: whole
    connection: "{{ __patroni_connection }}"
  register: __patroni_whole
