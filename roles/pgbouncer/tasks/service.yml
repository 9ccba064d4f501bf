---
- name: Start and enable PgBouncer
  freehold.platform.units:
    names: [pgbouncer]

# With --check, a new host has no service to start yet.
- name: Start and enable the exporter and the check of PgBouncer
  freehold.platform.units:
    names: "{{ __pgbouncer_watchers }}"
  when: not (ansible_check_mode and __pgbouncer_watcher_files is changed)
