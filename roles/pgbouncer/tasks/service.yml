---
- name: Start and enable PgBouncer
  ansible.builtin.systemd_service:
    name: pgbouncer
    enabled: true
    state: started

# With --check, a new host has no service to start yet.
- name: Start and enable the exporter and the check of PgBouncer
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    enabled: true
    state: started
  loop: "{{ __pgbouncer_watchers }}"
  when: not (ansible_check_mode and __pgbouncer_watcher_files is changed)
