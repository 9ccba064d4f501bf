---
__pgbouncer_packages: [pgbouncer, prometheus-pgbouncer-exporter]
__pgbouncer_monitor_user: prometheus  # the exporter's system user, so it needs no password
__pgbouncer_config_dir: /etc/freehold/pgbouncer
__pgbouncer_check: /usr/local/lib/freehold/pgbouncer-answers
__pgbouncer_watchers: [prometheus-pgbouncer-exporter, pgbouncer-answers]
__pgbouncer_open_files: 20000
__pgbouncer_hosts: "{{ groups['postgres'] | default([]) | sort }}"
__pgbouncer_address: "{{ topology_addresses[inventory_hostname] }}"
# One file descriptor for each client and each connection to PostgreSQL, and 100 for the log, sockets and files.
__pgbouncer_needed_files: "{{ pgbouncer_max_client_connections + pgbouncer_max_database_connections * 10 + 100 }}"

# A database with `trusted` has a limit of its own.
__pgbouncer_needs: "{{ topology_needs.databases | rejectattr('trusted', 'defined') }}"
__pgbouncer_largest_need: >-
  {{ __pgbouncer_needs | map(attribute='connections')
     | zip(__pgbouncer_needs | map(attribute='owner_connections')) | map('sum') | max | default(0) }}

__pgbouncer_rules:
  - that: __pgbouncer_largest_need | int <= pgbouncer_max_database_connections | int
    msg: >-
      pgbouncer_max_database_connections must be at least {{ __pgbouncer_largest_need }} (it is
      {{ pgbouncer_max_database_connections }}). Raise it, or lower `needs.postgres.connections` of a service.
  - that: __pgbouncer_hosts | length > 0
    msg: "groups['postgres'] is empty or missing. Add the database hosts to it, usually three."
  - that: (__pgbouncer_needed_files | int) <= __pgbouncer_open_files
    msg: >-
      pgbouncer_max_client_connections is too high ({{ pgbouncer_max_client_connections }}). With the connections to
      PostgreSQL, PgBouncer needs {{ __pgbouncer_needed_files }} open files, but its unit allows
      {{ __pgbouncer_open_files }}. Lower it.
  - that: pgbouncer_max_database_connections >= pgbouncer_pool_size
    msg: >-
      pgbouncer_max_database_connections must be at least pgbouncer_pool_size, {{ pgbouncer_pool_size }} (it is
      {{ pgbouncer_max_database_connections }}). Otherwise a pool cannot fill.
