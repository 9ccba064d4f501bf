---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
patroni_scope: freehold
patroni_ttl: 20
patroni_loop_wait: 2
patroni_disk_timeout: 30
patroni_retry_timeout: 3
patroni_maximum_lag: 268435456
patroni_synchronous_strict: >-
  {{ groups['postgres'] | default([]) | difference(groups['replica'] | default([])) | length >= 3 }}
patroni_memory_percent: 25
patroni_max_connections: 500
patroni_wal_mb: 512
patroni_client_networks: "{{ topology_tier_networks.data }}"
patroni_join_seconds: 300
patroni_ballast_mb: 1024
patroni_reserved_mb: 2048
patroni_default_quota_mb: "{{ topology_default_quotas.patroni_default_quota_mb }}"
patroni_quotas_mb: {}

patroni_parameters: {}

patroni_users: >-
  {{ topology_application.patroni_users | default([])
     + [{'name': 'keycloak', 'password': keycloak_database_password}] }}

# Databases. `users` may only read and write the tables that the owner creates.
patroni_databases: >-
  {{ topology_application.patroni_databases | default([]) + [{'name': 'keycloak', 'owner': 'keycloak'}] }}
# Databases whose owners' code may run as superuser during a change of the major version.
patroni_trusted_databases: []

patroni_replication_password: ""
patroni_rewind_password: ""
patroni_etcd_password: ""
keycloak_database_password: ""
