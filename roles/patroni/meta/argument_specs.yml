---
argument_specs:
  main:
    short_description: PostgreSQL 17, highly available with Patroni
    options:
      patroni_scope:
        description: Name of the cluster, also in etcd.
        type: str
        default: freehold
      patroni_ttl:
        description: Seconds after which the primary's lease expires if it is not renewed. Patroni requires at least 20.
        type: int
        default: 20
      patroni_loop_wait:
        description: Seconds between two checks of the cluster by Patroni.
        type: int
        default: 2
      patroni_disk_timeout:
        description: A standby takes over if a write to the primary's disk hangs for this many seconds. 0 means never.
        type: int
        default: 30
      patroni_retry_timeout:
        description: Seconds for which Patroni retries etcd and PostgreSQL before a primary steps down.
        type: int
        default: 3
      patroni_maximum_lag:
        description: >-
          Maximum number of bytes that a replica may be behind and still become the primary. It must have all
          acknowledged commits in any case.
        type: int
        default: 268435456
      patroni_synchronous_strict:
        description: >-
          Whether a commit always waits until a second host has it, by default with three or more data hosts. Writes
          then wait while no standby runs. With C(false), the primary confirms them alone, and its disk has the only
          copy.
        type: bool
        default: >-
          {{ groups['postgres'] | default([]) | difference(groups['replica'] | default([])) | length >= 3 }}
      patroni_memory_percent:
        description: >-
          PostgreSQL's share of the memory that the data tier has on the host, in percent. Other services of the tier
          need the rest.
        type: int
        default: 25
      patroni_max_connections:
        description: >-
          Maximum number of connections to PostgreSQL. The poolers in front of it accept many more. A higher value
          restarts PostgreSQL, one host at a time. A running cluster does not take a lower one.
        type: int
        default: 500
      patroni_wal_mb:
        description: Size of the write-ahead log between two checkpoints, in MiB.
        type: int
        default: 512
      patroni_client_networks:
        description: Networks from which clients may connect directly, without the pooler.
        type: list
        elements: str
        default: "{{ topology_tier_networks.data }}"
      patroni_join_seconds:
        description: >-
          Maximum number of seconds for this host to become a running member. It includes copying the database.
        type: int
        default: 300
      patroni_ballast_mb:
        description: >-
          Size of C(/var/lib/postgresql/ballast), a file to delete when the disk is full. It is created only while four
          times as much is free. With 0, it is not created.
        type: int
        default: 1024
      patroni_reserved_mb:
        description: >-
          Free disk space in MiB, of which no database can take more than half. It is at most a fifth of the disk. With
          0, a database can fill the disk (docs/deploy/stores.md#quotas).
        type: int
        default: 2048
      patroni_default_quota_mb:
        description: >-
          Size in MiB above which a database is stopped, except Keycloak's. By default a quarter of the disk. With 0,
          there is no such limit.
        type: int
        default: "{{ topology_default_quotas.patroni_default_quota_mb }}"
      patroni_quotas_mb:
        description: Quotas in MiB that replace C(patroni_default_quota_mb), by the name of the database.
        type: dict
        default: {}
      patroni_parameters:
        description: >-
          PostgreSQL parameters for the whole cluster. They are added to this role's own and override them. Use numbers
          and strings, not null.
        type: dict
        default: {}
      patroni_users:
        description: Database roles with a login.
        type: list
        elements: dict
        default: >-
          {{ topology_application.patroni_users | default([])
             + [{'name': 'keycloak', 'password': keycloak_database_password}] }}
        options:
          name:
            description: Name of the role.
            type: str
            required: true
          password:
            description: Password of the role.
            type: str
            required: true
            no_log: true
      patroni_databases:
        description: Databases to create. A database that is removed from the list is not deleted.
        type: list
        elements: dict
        default: >-
          {{ topology_application.patroni_databases | default([]) + [{'name': 'keycloak', 'owner': 'keycloak'}] }}
        options:
          name:
            description: Name of the database.
            type: str
            required: true
          owner:
            description: Role that owns the database and its tables.
            type: str
            required: true
          users:
            description: Roles that may read and write the tables that the owner creates.
            type: list
            elements: str
            default: []
      patroni_trusted_databases:
        description: >-
          Databases that `freehold upgrade-postgres` converts although this runs their owners' functions as superuser.
        type: list
        elements: str
        default: []
      patroni_replication_password:
        description: Password of the role with which replicas copy the primary.
        type: str
        default: ""
        no_log: true
      patroni_rewind_password:
        description: Password of the role with which pg_rewind resets a returning primary.
        type: str
        default: ""
        no_log: true
      patroni_etcd_password:
        description: Password of Patroni's user in etcd.
        type: str
        default: ""
        no_log: true
      keycloak_database_password:
        description: Password of Keycloak's role.
        type: str
        default: ""
        no_log: true
