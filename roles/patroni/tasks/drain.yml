---
- name: Make another host the PostgreSQL primary, if this one is
  freehold.platform.patroni_member:
    state: drained
    connection: "{{ __patroni_connection }}"
