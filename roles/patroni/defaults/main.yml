---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
patroni_scope: freehold
patroni_ttl: 20
patroni_loop_wait: 2
patroni_retry_timeout: 3
patroni_maximum_lag: 268435456
patroni_memory_percent: 25
patroni_max_connections: 100
patroni_wal_mb: 512
patroni_client_networks: "{{ topology_tier_networks.data }}"
patroni_join_seconds: 300
patroni_ballast_mb: 1024

# PostgreSQL parameters for the whole cluster, in addition to this role's own.
patroni_parameters: {}

# Database roles with a login. The order service uses one for its data, and another one that owns and migrates the
# schema.
patroni_users:
  - name: orders_owner
    password: "{{ orders_owner_database_password }}"
  - name: orders
    password: "{{ orders_database_password }}"
  - name: keycloak
    password: "{{ keycloak_database_password }}"

# Databases. `users` may only read and write the tables that the owner creates.
patroni_databases:
  - name: orders
    owner: orders_owner
    users: [orders]
  - name: keycloak
    owner: keycloak

patroni_replication_password: ""
patroni_rewind_password: ""
patroni_etcd_password: ""
orders_database_password: ""
orders_owner_database_password: ""
keycloak_database_password: ""
