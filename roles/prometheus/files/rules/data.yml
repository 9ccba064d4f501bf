---
groups:
  - name: data
    rules:
      - record: postgres:replication_lag:bytes
        expr: >-
          scalar(max(patroni_xlog_location and on (instance) patroni_primary == 1))
          - on () group_right ()
          max by (instance, zone) (patroni_xlog_replayed_location and on (instance) patroni_replica == 1)
      - record: queue:messages:max
        expr: max by (vhost, queue) (rabbitmq_detailed_queue_messages)
      - record: queue:consumers:max
        expr: max by (vhost, queue) (rabbitmq_detailed_queue_consumers)

      - alert: EtcdNoLeader
        expr: etcd_server_has_leader == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "etcd on {{ $labels.instance }} has no leader (etcd_server_has_leader is {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-etcd?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/etcd.md#etcdnoleader
      - alert: EtcdSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            etcd on {{ $labels.instance }}: one percent of the writes take longer than {{ $value | humanizeDuration }}
            to reach the disk.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-etcd?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/etcd.md#etcdslowdisk
      - alert: EtcdNearlyFull
        expr: max by (instance) (etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "etcd on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-etcd?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/etcd.md#etcdnearlyfull
      - alert: PostgresNoPrimary
        expr: sum(patroni_primary) == 0 or absent(patroni_primary)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "PostgreSQL has no primary (value: {{ $value }}). Services cannot write."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#postgresnoprimary
      - alert: PostgresNoSynchronousStandby
        # A single host has no standby.
        expr: >-
          sum(patroni_sync_standby) + sum(patroni_quorum_standby) == 0 and on () count(up{job="patroni"}) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The PostgreSQL primary has {{ $value }} synchronous standbys. Writes wait, or are on one disk only."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#postgresnosynchronousstandby
      # Counts only hosts that are up. HostDown reports the others.
      - alert: PostgresStandbyMissing
        expr: >-
          sum(patroni_postgres_streaming) + sum(patroni_primary)
          < count(up{job="patroni"} and on (instance) (max by (instance) (up) == 1))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A PostgreSQL standby does not follow the primary. Servers in the cluster: {{ $value }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#postgresstandbymissing
      # Fires only while etcd has a leader. If it has none, EtcdNoLeader fires.
      - alert: PatroniWithoutEtcd
        expr: time() - patroni_dcs_last_seen > 60 and on () max(etcd_server_has_leader) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            Patroni on {{ $labels.instance }} has had no answer from etcd for {{ $value | humanizeDuration }}.
            Failover does not work on this host.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#patroniwithoutetcd
      - alert: PostgresReplicationLag
        expr: postgres:replication_lag:bytes > 16777216
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanize1024 }}B behind the PostgreSQL primary."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/postgresql.md#postgresreplicationlag
      - alert: RabbitmqDeadLetters
        expr: queue:messages:max{queue=~".*-dead"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Messages in the queue {{ $labels.queue }}: {{ $value }}. The workers could not process them."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqdeadletters
      # The quota allows one message for each KiB.
      - alert: RabbitmqQueueFills
        expr: >-
          (max by (vhost, queue) (rabbitmq_detailed_queue_messages_bytes) > 1024 * queue:messages:max
          or 1024 * queue:messages:max)
          / on (vhost) group_left max by (vhost) (freehold_queue_quota_bytes) > 0.5
        labels: {severity: critical}
        annotations:
          summary: >-
            The queue {{ $labels.queue }} in {{ $labels.vhost }} uses {{ $value | humanizePercentage }} of its quota.
            When it is full, it refuses messages.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqqueuefills
      - alert: RabbitmqAlarm
        expr: >-
          max by (instance) (
          {__name__=~"rabbitmq_alarms_(memory_used_watermark|free_disk_space_watermark|file_descriptor_limit)"}) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            RabbitMQ on {{ $labels.instance }} accepts no messages.
            It has reached its limit for memory, disk or open files (value: {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqalarm
      # Quiet while the host of a peer is down or its broker is stopped: other alerts report that. A broker that pauses
      # in the minority answers nobody, but its process runs, so it does not silence this alert.
      - alert: RabbitmqPartition
        expr: >-
          max by (instance, zone) (rabbitmq_unreachable_cluster_peers_count) > 0
          unless on () (
          count(up{job="rabbitmq"} == 0 unless on (instance) unit_memory_bytes{unit="rabbitmq-server.service"}) > 0)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            RabbitMQ on {{ $labels.instance }} cannot reach {{ $value }} of the other brokers, although they run.
            The cluster is split.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqpartition
      # Only a leader reports its work, every 5 s, also if its queue is idle. Quiet while a running broker has no
      # metrics, because it may be the leader, and if scrapes are too rare to show a change.
      - alert: RabbitmqNoLeader
        expr: >-
          count by (vhost, queue) (
          rabbitmq_detailed_raft_term_total{queue!=""} and count_over_time(rabbitmq_detailed_raft_term_total[3m]) > 2)
          unless on (vhost, queue) changes(rabbitmq_detailed_queue_process_reductions_total[3m]) > 0
          unless on () (
          up{job="rabbitmq_queues"} == 0 and on (instance) unit_memory_bytes{unit="rabbitmq-server.service"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The queue {{ $labels.queue }} in {{ $labels.vhost }} has no leader, so it accepts and delivers no messages.
            Running copies: {{ $value }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqnoleader
      # Only a running copy has this metric. Other alerts report a broker that is down.
      - alert: RabbitmqCopyMissing
        expr: >-
          count by (vhost, queue) (rabbitmq_detailed_raft_term_total{queue!=""})
          < scalar(count(up{job="rabbitmq_queues"} == 1))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The queue {{ $labels.queue }} in {{ $labels.vhost }} lacks a copy on a running broker.
            Copies left: {{ $value }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqcopymissing
      - alert: RabbitmqCopyBehind
        # Brokers are scraped at different moments, so a busy copy is always a little behind another.
        expr: >-
          rabbitmq_detailed_raft_log_last_applied_index{queue!=""}
          < on (vhost, queue) group_left
          max by (vhost, queue) (min_over_time(rabbitmq_detailed_raft_log_last_applied_index[2m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The copy of the queue {{ $labels.queue }} in {{ $labels.vhost }} on {{ $labels.instance }}
            is minutes behind the others, at entry {{ $value | printf "%.0f" }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqcopybehind
      - alert: RabbitmqConnectionsFull
        expr: rabbitmq_process_open_fds / rabbitmq_process_max_fds > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            RabbitMQ on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the connections and files that
            it may open.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/rabbitmq.md#rabbitmqconnectionsfull
      - alert: PostgresConnectionsFull
        expr: sum by (instance, zone) (pg_stat_activity_count) / on (instance, zone) pg_settings_max_connections > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            PostgreSQL on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the connections that it
            allows.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/postgresql.md#postgresconnectionsfull
      - alert: PostgresLongTransaction
        expr: max by (instance, zone) (pg_long_running_transactions_oldest_timestamp_seconds) > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            A transaction on {{ $labels.instance }} has been open for {{ $value | humanizeDuration }}.
            Until it ends, PostgreSQL cannot remove dead rows.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/postgresql.md#postgreslongtransaction
      - alert: PostgresWraparound
        expr: max by (datname) (pg_database_wraparound_age_datfrozenxid_seconds) > 1000000000
        labels: {severity: critical}
        annotations:
          summary: >-
            The database {{ $labels.datname }} has used {{ $value | humanize }} transaction numbers since its last
            freeze. At 2.1G it accepts no more writes.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#postgreswraparound
      - alert: DatabaseNearQuota
        expr: max by (database) (freehold_database_bytes / freehold_database_quota_bytes) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The database {{ $labels.database }} uses {{ $value | humanizePercentage }} of its quota.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#databasenearquota
      # A failed migration can stop a database for some seconds only.
      - alert: DatabaseStopped
        expr: >-
          max by (database) (freehold_database_bytes)
          and max by (database) (max_over_time(freehold_database_stopped[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            The database {{ $labels.database }} was stopped because it took too much of the disk. It has
            {{ $value | humanize1024 }}B.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-postgresql"
          runbook: docs/runbooks/postgresql.md#databasestopped
      - alert: PgbouncerClientsWait
        expr: sum by (instance, zone, database) (pgbouncer_pools_client_waiting_connections) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            PgBouncer on {{ $labels.instance }}: {{ $value }} clients wait for a connection to the database
            {{ $labels.database }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-pgbouncer?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/postgresql.md#pgbouncerclientswait
      - alert: PgbouncerConnectionsFull
        expr: pgbouncer_used_clients / pgbouncer_config_max_client_connections > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            PgBouncer on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the client connections that it
            allows.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-pgbouncer?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/postgresql.md#pgbouncerconnectionsfull
      - alert: ValkeyDown
        expr: redis_up == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: >-
            Valkey on {{ $labels.instance }}, port {{ $labels.port }} (cluster {{ $labels.cluster }}), does not answer
            (redis_up is {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-valkey?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/valkey.md#valkeydown
      - alert: ValkeyMemoryFull
        expr: redis_memory_used_bytes{cluster=~"sessions|store-.+"} / redis_memory_max_bytes > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            Valkey on {{ $labels.instance }}, port {{ $labels.port }} (cluster {{ $labels.cluster }}), uses
            {{ $value | humanizePercentage }} of its memory.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-valkey?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/valkey.md#valkeymemoryfull
      # With several hosts, a primary without a replica refuses writes.
      - alert: ValkeyNoPrimary
        expr: >-
          count by (cluster) (up{job="valkey", cluster=~"(store|cache)-.+"}) > 1
          unless on (cluster) (redis_connected_slaves > 0 and on (cluster, instance) redis_instance_info{role="master"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "None of the {{ $value }} servers of the Valkey {{ $labels.cluster }} is a primary with a replica."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-valkey"
          runbook: docs/runbooks/valkey.md#valkeynoprimary
      - alert: ValkeySlotsUncovered
        expr: max by (cluster) (redis_cluster_slots_ok) < 16384
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value }} of the 16384 slots of the Valkey cluster {{ $labels.cluster }} have a primary."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-valkey"
          runbook: docs/runbooks/valkey.md#valkeyslotsuncovered
      # Quiet while a host is down: there may be no other host for the primary, and HostDown reports the cause.
      # Only the last scrape counts, as in VipHeldTwice.
      - alert: ValkeyPrimariesTogether
        expr: >-
          count by (instance, zone, cluster) (redis_instance_info{role="master"}
            unless timestamp(redis_instance_info{role="master"})
              < on (instance, port) group_left () max by (instance, port) (timestamp(up{job="valkey"}))) > 1
          unless on () (count(up{job="valkey"} and on (instance) (max by (instance) (up) == 0)) > 0)
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} has {{ $value }} primaries of the Valkey cluster {{ $labels.cluster }}.
            If the host fails, they all fail at once.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-valkey?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/valkey.md#valkeyprimariestogether
