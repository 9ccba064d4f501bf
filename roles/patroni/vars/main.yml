---
# Its part of the host's memory. validate.yml adds them up.
__patroni_budget_mb: "{{ __patroni_memory_mb }}"

__patroni_version: "{{ topology_postgres_version | int }}"
__patroni_packages:
  - "postgresql-{{ __patroni_version }}"
  - "postgresql-client-{{ __patroni_version }}"
  # The locales and the old names of time zones that databases have under Compose.
  - locales-all
  - tzdata-legacy
  - patroni
  - prometheus-postgres-exporter
  - python3-etcd
  - python3-psycopg2
__patroni_extension_packages: >-
  {{ topology_needs.database_packages | map('regex_replace', '^', 'postgresql-' ~ __patroni_version ~ '-') }}
__patroni_open_files: 20000
__patroni_program: /usr/local/lib/freehold/patroni
__patroni_close_program: /usr/local/lib/freehold/close-clients
__patroni_close_clients: "{{ __patroni_close_program }} {{ topology_ports.pgbouncer }}"
__patroni_rewind_program: /usr/local/lib/freehold/pg_rewind
__patroni_rejoin_program: /usr/local/lib/freehold/patroni-rejoin
# Its modification time shows when this host last got a new copy of the data because WAL was missing.
__patroni_copied_file: /var/lib/postgresql/copied
__patroni_config_dir: /etc/freehold/patroni
__patroni_data_dir: "/var/lib/postgresql/{{ __patroni_version }}/main"
__patroni_address: "{{ topology_addresses[inventory_hostname] }}"
__patroni_hosts: "{{ groups['postgres'] | default([]) | sort }}"
__patroni_members: "{{ dict(__patroni_hosts | zip(__patroni_hosts | map('extract', topology_addresses))) }}"
# Read replicas are added and removed with the load. They never become the primary, and no commit waits for them.
__patroni_followers: "{{ groups['replica'] | default([]) | sort }}"
__patroni_is_follower: "{{ 'replica' in group_names }}"
__patroni_voters: "{{ __patroni_hosts | difference(__patroni_followers) | sort }}"
__patroni_zones: "{{ __patroni_voters | map('extract', topology_zones) | list }}"
# A new host in these networks needs no change on the other hosts.
__patroni_networks: "{{ topology_tier_networks.data + topology_tier_networks.replica | default([]) }}"
# The etcd on this host comes first. A Patroni that is connected to a dead host's etcd reacts one loop later.
__patroni_etcd_hosts: >-
  {{ (groups['etcd'] | intersect([inventory_hostname])) + (groups['etcd'] | difference([inventory_hostname]) | sort) }}

# PostgreSQL's share of the host's memory in MiB, and what it is used for.
__patroni_memory_mb: >-
  {{ [memory_mb | int, ansible_facts['memtotal_mb'] | default(memory_mb) | int] | min
     * patroni_memory_percent | int // 100 // topology_memory_parts | int }}
# Size of the file system of the database: the innermost of these paths that is a mount point. WAL that is kept for an
# absent standby may take a fifth of it.
__patroni_disk_mb: >-
  {{ ansible_facts['mounts'] | default([])
     | selectattr('mount', 'in', ['/', '/var', '/var/lib', '/var/lib/postgresql', __patroni_data_dir | dirname,
                                  __patroni_data_dir])
     | sort(attribute='mount') | map(attribute='size_total') | map('int') | list | last | default(0) // 1048576 }}
__patroni_slot_wal_mb: >-
  {{ [__patroni_disk_mb | int // 5, patroni_wal_mb | int] | max if __patroni_disk_mb | int
     else patroni_wal_mb | int * 4 }}
__patroni_host_parameters:
  max_slot_wal_keep_size: "{{ __patroni_slot_wal_mb }}MB"
  shared_buffers: "{{ [__patroni_memory_mb | int * 2 // 5, 32] | max }}MB"
  effective_cache_size: "{{ [__patroni_memory_mb | int, 64] | max }}MB"
  maintenance_work_mem: "{{ [__patroni_memory_mb | int // 10, 16] | max }}MB"
  work_mem: "{{ [__patroni_memory_mb | int * 400 // patroni_max_connections | int, 1024] | max }}kB"
  unix_socket_directories: /var/run/postgresql
  ssl: "on"
  ssl_cert_file: "{{ topology_pki_dir }}/patroni.crt"
  ssl_key_file: "{{ topology_pki_dir }}/patroni.key"
  ssl_ca_file: "{{ topology_ca_file }}"
  ssl_min_protocol_version: TLSv1.2

# The built-in collation does not change under an index when the distribution's libc does.
__patroni_initdb:
  - encoding: UTF8
  - locale-provider: builtin
  - builtin-locale: C.UTF-8
  - locale: C.UTF-8
  - data-checksums

# Patroni stores these in etcd for all members. docs/decisions/0011-postgresql-failover-timing.md explains the times.
__patroni_dynamic:
  ttl: "{{ patroni_ttl | int }}"
  loop_wait: "{{ patroni_loop_wait | int }}"
  retry_timeout: "{{ patroni_retry_timeout | int }}"
  maximum_lag_on_failover: "{{ patroni_maximum_lag | int }}"
  primary_start_timeout: 0
  synchronous_mode: quorum
  synchronous_mode_strict: "{{ patroni_synchronous_strict | bool }}"
  synchronous_node_count: 1
  failsafe_mode: true
  # The primary keeps WAL for each absent data host, for any length of time but only up to max_slot_wal_keep_size.
  # Patroni gives its own slots the same names.
  slots: >-
    {{ dict(__patroni_voters | map('lower') | map('regex_replace', '[.-]', '_') | product([{'type': 'physical'}])) }}
  postgresql:
    use_pg_rewind: true
    use_slots: true
    remove_data_directory_on_rewind_failure: true
    remove_data_directory_on_diverged_timelines: true
    parameters: >-
      {{ __patroni_parameters | combine(__patroni_archiving if topology_backup_hosts else {}, patroni_parameters) }}
# The role backup installs the command. Standbys do not read the archive: a failover must not wait for it.
__patroni_archiving:
  archive_mode: "on"
  archive_command: /usr/local/lib/freehold/pgbackrest-queue %p
  archive_timeout: 30s
__patroni_parameters:
  max_connections: "{{ patroni_max_connections | int }}"
  max_wal_senders: 10
  max_replication_slots: 10
  max_worker_processes: 8
  max_locks_per_transaction: 64
  max_prepared_transactions: 0
  wal_level: replica
  wal_log_hints: "on"
  hot_standby: "on"
  track_commit_timestamp: "off"
  synchronous_commit: "on"
  # Both sides drop a dead peer after 5 s. TCP's own timeouts would take minutes.
  wal_sender_timeout: 5s
  wal_receiver_timeout: 5s
  wal_receiver_status_interval: 1s
  wal_retrieve_retry_interval: 500ms
  tcp_keepalives_idle: 5
  tcp_keepalives_interval: 2
  tcp_keepalives_count: 3
  tcp_user_timeout: 10s
  client_connection_check_interval: 5s
  authentication_timeout: 5s
  idle_in_transaction_session_timeout: 60s
  max_wal_size: "{{ patroni_wal_mb }}MB"
  # Slots keep the WAL that replicas need. More WAL has no use, and pg_rewind would copy all of it to each returning
  # host.
  wal_keep_size: 32MB
  min_wal_size: 64MB
  wal_compression: lz4
  checkpoint_timeout: 15min
  random_page_cost: 1.1
  jit: "off"
  password_encryption: scram-sha-256
  autovacuum_naptime: 20s
  autovacuum_vacuum_scale_factor: 0.05
  autovacuum_analyze_scale_factor: 0.1
  log_destination: stderr
  logging_collector: "off"
  log_line_prefix: "%p %q%u@%d %a "
  log_lock_waits: "on"
  log_min_duration_statement: 500ms
  log_parameter_max_length: 0  # the parameters of statements are the data of users
  log_autovacuum_min_duration: 10s
  shared_preload_libraries: pg_stat_statements
  # It would keep each ALTER ROLE with its password, and each statement of a migration. Every scrape reads all of them.
  pg_stat_statements.track_utility: "off"
__patroni_replication_user: replicator
__patroni_rewind_user: rewind
# Either password gives all data, and only postgres can read them. So a rotation replaces both together.
__patroni_api_password: "{{ ('api:' ~ patroni_replication_password) | hash('sha256') }}"
__patroni_pooler_user: pgbouncer
__patroni_monitor_user: prometheus  # the exporter's system user, so it needs no password

# The certificates of host proxies. pg_hba.conf says as which users they may work.
__patroni_ident: ['host_proxies "/(^|,)OU=host_proxy(,|$)" all']
# Connections over the network need TLS, and a password or such a certificate. On the socket, the platform's system
# users need no password.
__patroni_hba: >-
  {{ ['local all postgres peer',
      'local all ' ~ __patroni_pooler_user ~ ' peer',
      'local all ' ~ __patroni_monitor_user ~ ' peer',
      'local replication ' ~ __patroni_replication_user ~ ' scram-sha-256',
      'local all all scram-sha-256']
     + (__patroni_networks | map('regex_replace', '^(.*)$',
        'hostssl replication ' ~ __patroni_replication_user ~ ' \1 scram-sha-256 clientcert=verify-ca') | list)
     + (__patroni_networks | map('regex_replace', '^(.*)$',
        'hostssl all ' ~ __patroni_rewind_user ~ ' \1 scram-sha-256 clientcert=verify-ca') | list)
     + topology_needs.databases | freehold.platform.trusted_logins(topology_tier_networks.app)
     + ['hostssl all ' ~ (__patroni_local_names | join(',')) ~ ' 0.0.0.0/0 reject']
     + (patroni_client_networks | map('regex_replace', '^(.*)$', 'hostssl all all \1 scram-sha-256') | list) }}

__patroni_connection:
  name: "{{ inventory_hostname }}"
  members: "{{ __patroni_members }}"
  followers: "{{ __patroni_followers }}"
  port: "{{ topology_ports.patroni }}"
  ca_file: "{{ topology_ca_file }}"
  certificate: "{{ topology_pki_dir }}/patroni.crt"
  key: "{{ topology_pki_dir }}/patroni.key"
  config_dir: "{{ __patroni_config_dir }}"
  data_dir: "{{ __patroni_data_dir }}"
  timeout: "{{ patroni_join_seconds }}"

# Metrics for the alert rules and dashboards. Those of tables and statements come from the first database.
__patroni_exporter_database: "{{ (patroni_databases | map(attribute='name') | list + ['postgres']) | first }}"
# The exporter may read the statements of all services, so it looks for names only where no service can write.
__patroni_exporter_schema: freehold_monitoring
__patroni_exporter_collectors: [database_wraparound, long_running_transactions, stat_statements]
# Their metrics are not used.
__patroni_exporter_omitted: [replication, replication_slot, roles, statio_user_tables, wal]

__patroni_names: "{{ patroni_users | map(attribute='name') | list }}"
__patroni_named: >-
  {{ (patroni_databases | map(attribute='owner') | list)
     + (patroni_databases | map(attribute='users', default=[]) | flatten) }}
__patroni_local_names: [postgres, replicator, rewind, prometheus]
__patroni_own_names: [postgres, replicator, rewind, pgbouncer, prometheus]
# Names that no need can have.
__patroni_taken:
  patroni_databases: "{{ patroni_databases | map(attribute='name') }}"
  patroni_users: "{{ __patroni_names }}"
  PostgreSQL: "{{ __patroni_own_names + ['template0', 'template1', 'public', 'none'] }}"
__patroni_clashes: "{{ topology_needs | freehold.platform.needs_clashes('postgres', __patroni_taken) }}"
# A full pool of PgBouncer for each other database, and connections of Patroni, backups and monitoring.
__patroni_connections: >-
  {{ topology_needs.databases | sum(attribute='connections')
     + topology_needs.databases | sum(attribute='owner_connections') + 10 + patroni_databases | length
     * (pgbouncer_pool_size | default(20) | int + pgbouncer_reserve_pool_size | default(5) | int) }}
__patroni_quota:
  socket: /var/run/postgresql
  port: "{{ topology_ports.postgres | int }}"
  pooler_port: "{{ topology_ports.pgbouncer | int }}"
  data_dir: "{{ __patroni_data_dir }}"
  run_dir: /run/database-quota
  monitor: "{{ __patroni_monitor_user }}"
  reserved_mb: "{{ patroni_reserved_mb | int }}"
  databases: >-
    {{ (patroni_databases + topology_needs.databases)
       | freehold.platform.database_quotas(patroni_quotas_mb, patroni_default_quota_mb) }}
__patroni_bad_quotas: >-
  {{ (patroni_quotas_mb.values() | list + [patroni_default_quota_mb, patroni_reserved_mb]) | map('string')
     | reject('match', '[0-9]+$') }}
__patroni_rules:
  - that: __patroni_bad_quotas | length == 0
    msg: >-
      patroni_quotas_mb, patroni_default_quota_mb and patroni_reserved_mb must have numbers, 0 or more (they have
      {{ __patroni_bad_quotas | join(', ') }}).
  - that: __patroni_clashes | length == 0
    msg: "services: {{ __patroni_clashes | join('. ') }}. Give the need another `name`."
  - that: not topology_needs.databases or __patroni_connections | int <= patroni_max_connections | int
    msg: >-
      patroni_max_connections must be at least {{ __patroni_connections }} for the databases of all services (it is
      {{ patroni_max_connections }}). Raise it, or lower `needs.postgres.connections` of a service.
  - that: __patroni_version | int >= 17
    msg: "topology_postgres_version must be at least 17 (it is {{ topology_postgres_version }})."
  - that: __patroni_hosts | length > 0
    msg: "groups['postgres'] is empty or missing. Add the database hosts to it, usually three."
  - that: __patroni_hosts | length == 0 or __patroni_voters | length > 0
    msg: >-
      groups['postgres'] has only hosts of the group replica ({{ __patroni_followers | join(', ') }}). Read replicas
      never become the primary. Add the database hosts, usually three.
  - that: groups['etcd'] | default([]) | length > 0
    msg: "groups['etcd'] is empty or missing. Patroni needs etcd for the lease of the primary."
  - that: __patroni_followers | length <= 3
    msg: >-
      groups['replica'] must have at most 3 hosts (it has {{ __patroni_followers | length }}:
      {{ __patroni_followers | join(', ') }}). The primary allows ten replication connections, and a host that copies
      the primary takes two.
  - that: __patroni_voters | length < 2 or __patroni_zones | unique | length > 1
    msg: >-
      zone: all postgres hosts ({{ __patroni_voters | join(', ') }}) are in zone
      {{ __patroni_zones | first | default('') }}. If you lose that zone, you lose the database. Spread the hosts over
      several zones.
  - that: patroni_replication_password | length > 0
    msg: "patroni_replication_password is empty. {{ __topology_secret_advice }}"
  - that: patroni_rewind_password | length > 0
    msg: "patroni_rewind_password is empty. {{ __topology_secret_advice }}"
  - that: "'$$' not in patroni_replication_password and '$$' not in patroni_rewind_password"
    msg: >-
      patroni_replication_password and patroni_rewind_password must not contain $$, or Patroni cannot create these
      users. `freehold secrets` prints new ones.
  - that: patroni_etcd_password | length > 0
    msg: "patroni_etcd_password is empty. {{ __topology_secret_advice }}"
  - that: patroni_users | map(attribute='password') | reject | length == 0
    msg: >-
      patroni_users: no password for {{ patroni_users | rejectattr('password') | map(attribute='name') | join(', ') }}.
      In the lab `freehold up` generates NAME_database_password; elsewhere set it in
      inventories/NAME/group_vars/all/vault.yml.
  - that: patroni_ttl >= 20
    msg: "patroni_ttl must be at least 20 (it is {{ patroni_ttl }})."
  - that: patroni_loop_wait + 2 * patroni_retry_timeout <= patroni_ttl
    msg: >-
      patroni_loop_wait + 2 * patroni_retry_timeout must be at most patroni_ttl, {{ patroni_ttl }} (it is {{
      patroni_loop_wait + 2 * patroni_retry_timeout }}). Otherwise a primary loses its lease while it still retries.
  - that: patroni_disk_timeout | int == 0 or patroni_disk_timeout | int >= 10
    msg: "patroni_disk_timeout must be at least 10, or 0 to turn the check off (it is {{ patroni_disk_timeout }})."
  - that: patroni_memory_percent >= 5 and patroni_memory_percent <= 80
    msg: "patroni_memory_percent must be between 5 and 80 (it is {{ patroni_memory_percent }})."
  - that: __patroni_named | difference(__patroni_names) | length == 0
    msg: >-
      patroni_databases names roles that are not in patroni_users:
      {{ __patroni_named | difference(__patroni_names) | sort | join(', ') }}. patroni_users has:
      {{ __patroni_names | join(', ') }}.
  - that: __patroni_names | intersect(__patroni_own_names) | length == 0
    msg: >-
      patroni_users: the platform reserves the name {{ __patroni_names | intersect(__patroni_own_names) | sort
      | join(', ') }}. Choose another one.

# For upgrade_check.yml.
__patroni_all_found: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__patroni_found'))) }}
__patroni_other_hosts: >-
  {{ __patroni_all_found | dict2items | rejectattr('value.data', 'in', [0, __patroni_version | int])
     | map(attribute='key') | sort }}
__patroni_same_hosts: >-
  {{ __patroni_all_found | dict2items | selectattr('value.data', 'eq', __patroni_version | int)
     | map(attribute='key') | sort }}
__patroni_abandons: "{{ abandon | default('') | length > 0 }}"
__patroni_upgrade_rules:
  - that: not ansible_check_mode
    msg: An upgrade cannot run with --check. For a trial, give -e trial=true.
  - that: abandon | default('') in ['', inventory_dir | basename]
    msg: "abandon must be the name of the environment, {{ inventory_dir | basename }} (it is {{ abandon | default }})."
  - that: __patroni_abandons or not __patroni_other_hosts
      or __patroni_hosts | difference(ansible_play_hosts) | length == 0
    msg: A conversion needs all hosts of the group postgres. One that kept its data could become the primary again.
  - that: not (__patroni_other_hosts and __patroni_same_hosts)
    msg: >-
      PostgreSQL {{ __patroni_version }} is on {{ __patroni_same_hosts | join(', ') }}, and another version on
      {{ __patroni_other_hosts | join(', ') }}. Replace the hosts that `freehold status` does not show in the cluster
      (docs/operate/hosts.md).
  - that: __patroni_abandons or __patroni_other_hosts | length > 0
      or __patroni_all_found.values() | selectattr('is_ready') | length > 0
    msg: >-
      No host has data that can become PostgreSQL {{ __patroni_version }}. If an upgrade was interrupted, continue it
      with its version, or abandon it (docs/operate/hosts.md#change-the-major-version-of-postgresql).
  - that: __patroni_abandons or __patroni_found.data in [0, __patroni_version | int]
      or __patroni_found.data != __patroni_found.unfinished
    msg: >-
      The change to PostgreSQL {{ __patroni_found.unfinished }} has not ended. Continue it with that version, or abandon
      it (docs/operate/hosts.md#change-the-major-version-of-postgresql).
  - that: not __patroni_abandons or not __patroni_all_found.values() | selectattr('is_ready')
    msg: >-
      There is nothing to abandon, because the hosts have the data of PostgreSQL {{ __patroni_version }} in its place.
      Check topology_postgres_version, or run the command without that option.
  - that: not __patroni_abandons or __patroni_all_found.values() | selectattr('earlier') | length > 0
    msg: No host has data of PostgreSQL {{ __patroni_version }} from before an upgrade.
