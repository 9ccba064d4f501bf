---
# With --check, a new host has no exporter and no check to start yet.
- name: Start and enable PgBouncer, its exporter and its check
  freehold.platform.units:
    names: >-
      {{ ['pgbouncer']
         + ([] if ansible_check_mode and __pgbouncer_watcher_files is changed else __pgbouncer_watchers) }}
