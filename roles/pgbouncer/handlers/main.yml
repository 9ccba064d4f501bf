---
# A restart drops clients' connections, so it is only for what a reload cannot change.
- name: Restart PgBouncer
  ansible.builtin.systemd_service:
    name: pgbouncer
    state: restarted
  register: __pgbouncer_restarted

- name: Reload PgBouncer
  ansible.builtin.systemd_service:
    name: pgbouncer
    state: reloaded
  when: __pgbouncer_restarted is not defined or __pgbouncer_restarted is skipped

- name: Restart the exporter and the check of PgBouncer
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: restarted
  loop: "{{ __pgbouncer_watchers }}"
  when: not (ansible_check_mode and __pgbouncer_watcher_files is changed)
