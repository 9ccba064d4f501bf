---
- name: Make another host the PostgreSQL primary
  freehold.platform.patroni_member:
    state: handed_over
    connection: "{{ __patroni_connection }}"
  register: __patroni_handed_over

# Patroni does it only when PostgreSQL runs again.
- name: Close the connections of this host's clients
  ansible.builtin.command: runuser --user pgbouncer -- {{ __patroni_close_clients }} on_role_change replica
  changed_when: true
  when: __patroni_handed_over.successor | length > 0
