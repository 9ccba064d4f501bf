---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/data.yml, ../../../app/alerts/orders.yml]
group_eval_order: [data, orders]
evaluation_interval: 15s
tests:
  - name: "EtcdNoLeader: one member has no leader"
    interval: 15s
    input_series:
      - {series: 'etcd_server_has_leader{instance="data1", job="etcd", zone="a"}', values: '0x100'}
      - {series: 'etcd_server_has_leader{instance="data2", job="etcd", zone="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 1m
        alertname: EtcdNoLeader
        exp_alerts:
          - exp_labels:
              instance: "data1"
              job: "etcd"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-etcd?var-host=data1"
              runbook: "docs/runbooks/etcd.md#etcdnoleader"
              summary: "etcd on data1 has no leader (etcd_server_has_leader is 0)."
  - name: "EtcdNoLeader: not yet"
    interval: 15s
    input_series:
      - {series: 'etcd_server_has_leader{instance="data1", job="etcd", zone="a"}', values: '1x100'}
      - {series: 'etcd_server_has_leader{instance="data2", job="etcd", zone="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 1m
        alertname: EtcdNoLeader
        exp_alerts: []
  - name: "EtcdSlowDisk: half of the writes take longer than half a second"
    interval: 15s
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="0.008"}', values: '0+0x100'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="0.512"}', values: '0+5x100'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="1.024"}', values: '0+10x100'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="+Inf"}', values: '0+10x100'}
    alert_rule_test:
      - eval_time: 15m
        alertname: EtcdSlowDisk
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-etcd?var-host=data1"
              runbook: "docs/runbooks/etcd.md#etcdslowdisk"
              summary: "etcd on data1: one percent of the writes take longer than 1.014s to reach the disk."
  - name: "EtcdSlowDisk: not yet"
    interval: 15s
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="0.008"}', values: '0+10x100'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="0.512"}', values: '0+10x100'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="1.024"}', values: '0+10x100'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="data1", le="+Inf"}', values: '0+10x100'}
    alert_rule_test:
      - eval_time: 15m
        alertname: EtcdSlowDisk
        exp_alerts: []
  - name: "PostgresNoPrimary: three standbys and no primary"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '1000x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '1000x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '1000x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: PostgresNoPrimary
        exp_alerts:
          - exp_labels:
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#postgresnoprimary"
              summary: "PostgreSQL has no primary (value: 0). Services cannot write."
  - name: "PostgresNoPrimary: not yet"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_replica{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '1000x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '1000x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '1000x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: PostgresNoPrimary
        exp_alerts: []
  - name: "PostgresNoSynchronousStandby: no standby is synchronous"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_replica{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '1000x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '1000x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '1000x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: PostgresNoSynchronousStandby
        exp_alerts:
          - exp_labels:
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#postgresnosynchronousstandby"
              summary: "The PostgreSQL primary has 0 synchronous standbys. Writes wait, or are on one disk only."
  - name: "PostgresNoSynchronousStandby: not yet"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_replica{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '1000x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '1000x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '1000x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: PostgresNoSynchronousStandby
        exp_alerts: []
  - name: "PostgresStandbyMissing: two servers run outside of the cluster"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_postgres_streaming{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '1000x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '1000x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '1000x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresStandbyMissing
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#postgresstandbymissing"
              summary: "A PostgreSQL standby does not follow the primary. Servers in the cluster: 1."
  - name: "PostgresStandbyMissing: not yet"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_postgres_streaming{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '1000x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '1000x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '1000x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresStandbyMissing
        exp_alerts: []
  - name: "PostgresStandbyMissing: the third server's host is down, which HostDown reports"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_postgres_streaming{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresStandbyMissing
        exp_alerts: []
  - name: "PostgresStandbyMissing: the third server is stopped, its host is up"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_postgres_streaming{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresStandbyMissing
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#postgresstandbymissing"
              summary: "A PostgreSQL standby does not follow the primary. Servers in the cluster: 2."
  - name: "PatroniWithoutEtcd: one host cannot use etcd, which has a leader"
    interval: 15s
    input_series:
      - {series: 'patroni_dcs_last_seen{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_dcs_last_seen{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0+15x100'}
      - {series: 'etcd_server_has_leader{instance="data1", job="etcd", zone="a"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PatroniWithoutEtcd
        exp_alerts:
          - exp_labels:
              instance: "data3"
              job: "patroni"
              name: "data3"
              scope: "freehold"
              severity: "critical"
              zone: "c"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#patroniwithoutetcd"
              summary: "Patroni on data3 has had no answer from etcd for 5m 0s. Failover does not work on this host."
  - name: "PatroniWithoutEtcd: etcd has no leader, which EtcdNoLeader reports"
    interval: 15s
    input_series:
      - {series: 'patroni_dcs_last_seen{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'etcd_server_has_leader{instance="data1", job="etcd", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PatroniWithoutEtcd
        exp_alerts: []
  - name: "PostgresStandbyMissing: the third server runs but does not receive from the primary"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_postgres_streaming{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_postgres_streaming{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresStandbyMissing
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#postgresstandbymissing"
              summary: "A PostgreSQL standby does not follow the primary. Servers in the cluster: 1."
  - name: "PostgresReplicationLag: 32 MiB behind"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_replica{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '67108864x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '33554432x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '67108864x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresReplicationLag
        exp_alerts:
          - exp_labels:
              instance: "data2"
              severity: "warning"
              zone: "b"
            exp_annotations:
              dashboard: "/d/freehold-postgresql?var-host=data2"
              runbook: "docs/runbooks/postgresql.md#postgresreplicationlag"
              summary: "data2 is 32MiB behind the PostgreSQL primary."
  - name: "PostgresReplicationLag: not yet"
    interval: 15s
    input_series:
      - {series: 'patroni_primary{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '1x100'}
      - {series: 'patroni_replica{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_quorum_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - {series: 'patroni_sync_standby{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}', values: '0x100'}
      - series: 'patroni_xlog_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '67108864x100'
      - series: 'patroni_xlog_replayed_location{instance="data1", job="patroni", name="data1", scope="freehold", zone="a"}'
        values: '0x100'
      - {series: 'up{instance="data1", job="patroni", zone="a"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data2", job="patroni", name="data2", scope="freehold", zone="b"}'
        values: '66060288x100'
      - {series: 'up{instance="data2", job="patroni", zone="b"}', values: '1x100'}
      - {series: 'patroni_primary{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_replica{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_quorum_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '1x100'}
      - {series: 'patroni_sync_standby{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - {series: 'patroni_xlog_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}', values: '0x100'}
      - series: 'patroni_xlog_replayed_location{instance="data3", job="patroni", name="data3", scope="freehold", zone="c"}'
        values: '67108864x100'
      - {series: 'up{instance="data3", job="patroni", zone="c"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: PostgresReplicationLag
        exp_alerts: []
  - name: "RabbitmqQueueWithoutConsumer: the worker has stopped"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_queue_consumers{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-1", zone="a"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: RabbitmqQueueWithoutConsumer
        exp_alerts:
          - exp_labels:
              queue: "intake-1"
              severity: "critical"
              vhost: "orders"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq"
              runbook: "app/docs/runbooks.md#rabbitmqqueuewithoutconsumer"
              summary: "The queue intake-1 has 0 consumers, so its messages wait."
  - name: "RabbitmqQueueWithoutConsumer: not yet"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_queue_consumers{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-1", zone="a"}'
        values: '2x100'
      - series: 'rabbitmq_detailed_queue_consumers{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-dead", zone="a"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: RabbitmqQueueWithoutConsumer
        exp_alerts: []
  - name: "RabbitmqQueueLong: 20,000 orders wait"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_queue_messages{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-1", zone="a"}'
        values: '20000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: RabbitmqQueueLong
        exp_alerts:
          - exp_labels:
              queue: "intake-1"
              severity: "warning"
              vhost: "orders"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq"
              runbook: "app/docs/runbooks.md#rabbitmqqueuelong"
              summary: "20000 messages wait in the queue intake-1."
  - name: "RabbitmqQueueLong: not yet"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_queue_messages{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-1", zone="a"}'
        values: '9000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: RabbitmqQueueLong
        exp_alerts: []
  - name: "RabbitmqDeadLetters: one is enough"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_queue_messages{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-dead", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: RabbitmqDeadLetters
        exp_alerts:
          - exp_labels:
              queue: "intake-dead"
              severity: "warning"
              vhost: "orders"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqdeadletters"
              summary: "Messages in the queue intake-dead: 1. The workers could not process them."
  - name: "RabbitmqDeadLetters: not yet"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_queue_messages{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-dead", zone="a"}'
        values: '0x100'
      - series: 'rabbitmq_detailed_queue_messages{instance="data1", job="rabbitmq_queues", vhost="orders", queue="intake-1", zone="a"}'
        values: '5x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: RabbitmqDeadLetters
        exp_alerts: []
  - name: "RabbitmqAlarm: the disk is nearly full"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_alarms_free_disk_space_watermark{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'rabbitmq_alarms_memory_used_watermark{instance="data1", job="rabbitmq", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 1m
        alertname: RabbitmqAlarm
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq?var-host=data1"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqalarm"
              summary: "RabbitMQ on data1 accepts no messages. It has reached its limit for memory, disk or open files (value: 1)."
  - name: "RabbitmqAlarm: not yet"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_alarms_free_disk_space_watermark{instance="data1", job="rabbitmq", zone="a"}', values: '0x100'}
      - {series: 'rabbitmq_alarms_memory_used_watermark{instance="data1", job="rabbitmq", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 1m
        alertname: RabbitmqAlarm
        exp_alerts: []
  - name: "RabbitmqPartition: the third broker pauses in the minority"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data1", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '1x100'}
      - {series: 'unit_memory_bytes{instance="data1", job="node", unit="rabbitmq-server.service", zone="a"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data2", job="node", unit="rabbitmq-server.service", zone="b"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data3", job="node", unit="rabbitmq-server.service", zone="c"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RabbitmqPartition
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq?var-host=data1"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqpartition"
              summary: "RabbitMQ on data1 cannot reach 1 of the other brokers, although they run. The cluster is split."
          - exp_labels:
              instance: "data2"
              severity: "critical"
              zone: "b"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq?var-host=data2"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqpartition"
              summary: "RabbitMQ on data2 cannot reach 1 of the other brokers, although they run. The cluster is split."
  - name: "RabbitmqPartition: two brokers cannot reach each other"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data3", job="rabbitmq", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq", zone="c"}', values: '1x100'}
      - {series: 'up{instance="data1", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '1x100'}
      - {series: 'unit_memory_bytes{instance="data1", job="node", unit="rabbitmq-server.service", zone="a"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data2", job="node", unit="rabbitmq-server.service", zone="b"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data3", job="node", unit="rabbitmq-server.service", zone="c"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RabbitmqPartition
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq?var-host=data1"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqpartition"
              summary: "RabbitMQ on data1 cannot reach 1 of the other brokers, although they run. The cluster is split."
          - exp_labels:
              instance: "data2"
              severity: "critical"
              zone: "b"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq?var-host=data2"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqpartition"
              summary: "RabbitMQ on data2 cannot reach 1 of the other brokers, although they run. The cluster is split."
  - name: "RabbitmqPartition: the third broker's host is down"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data1", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '0x100'}
      - {series: 'unit_memory_bytes{instance="data1", job="node", unit="rabbitmq-server.service", zone="a"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data2", job="node", unit="rabbitmq-server.service", zone="b"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RabbitmqPartition
        exp_alerts: []
  - name: "RabbitmqPartition: the third broker is stopped"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data1", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '1x100'}
      - {series: 'unit_memory_bytes{instance="data1", job="node", unit="rabbitmq-server.service", zone="a"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data2", job="node", unit="rabbitmq-server.service", zone="b"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RabbitmqPartition
        exp_alerts: []
  - name: "RabbitmqPartition: all brokers reach each other"
    interval: 15s
    input_series:
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data1", job="rabbitmq", zone="a"}', values: '0x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data2", job="rabbitmq", zone="b"}', values: '0x100'}
      - {series: 'rabbitmq_unreachable_cluster_peers_count{instance="data3", job="rabbitmq", zone="c"}', values: '0x100'}
      - {series: 'up{instance="data1", job="rabbitmq", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq", zone="c"}', values: '1x100'}
      - {series: 'up{instance="data1", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '1x100'}
      - {series: 'up{instance="data3", job="node", zone="c"}', values: '1x100'}
      - {series: 'unit_memory_bytes{instance="data1", job="node", unit="rabbitmq-server.service", zone="a"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data2", job="node", unit="rabbitmq-server.service", zone="b"}', values: '1000x100'}
      - {series: 'unit_memory_bytes{instance="data3", job="node", unit="rabbitmq-server.service", zone="c"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: RabbitmqPartition
        exp_alerts: []
  - name: "RabbitmqNoLeader: the last leader's metrics no longer change"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-1", vhost="orders"}'
        values: '7x100'
      - series: 'rabbitmq_detailed_queue_process_reductions_total{instance="data1", queue="intake-1", vhost="orders"}'
        values: '0+9x4 36x100'
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, queue: intake-1, vhost: orders}
            exp_annotations:
              summary: "The queue intake-1 in orders has no leader, so it accepts and delivers no messages. Running copies: 1."
              dashboard: "/d/freehold-rabbitmq"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqnoleader"
  - name: "RabbitmqNoLeader: the leader's broker is down, and no other takes over"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-1", vhost="orders"}'
        values: '7x100'
      - {series: 'up{instance="data1", job="rabbitmq_queues"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, queue: intake-1, vhost: orders}
            exp_annotations:
              summary: "The queue intake-1 in orders has no leader, so it accepts and delivers no messages. Running copies: 1."
              dashboard: "/d/freehold-rabbitmq"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqnoleader"
  - name: "RabbitmqNoLeader: the lead moves, and a classic queue is idle"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-1", vhost="orders"}'
        values: '7x100'
      - series: 'rabbitmq_detailed_queue_process_reductions_total{instance="data1", queue="intake-1", vhost="orders"}'
        values: '0+9x4 36x100'
      - series: 'rabbitmq_detailed_queue_process_reductions_total{instance="data2", queue="intake-1", vhost="orders"}'
        values: '_x6 0+9x100'
      - series: 'rabbitmq_detailed_queue_process_reductions_total{instance="data1", queue="classic", vhost="orders"}'
        values: '5x100'
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqNoLeader
        exp_alerts: []
  - name: "RabbitmqNoLeader: the leader's broker runs, but has no metrics"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-1", vhost="orders"}'
        values: '7x100'
      - {series: 'up{instance="data1", job="rabbitmq_queues"}', values: '0x100'}
      - {series: 'unit_memory_bytes{instance="data1", unit="rabbitmq-server.service"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqNoLeader
        exp_alerts: []
  - name: "RabbitmqNoLeader: scrapes are rare"
    interval: 4m
    input_series:
      - series: 'rabbitmq_detailed_raft_term_total{instance="data1", queue="intake-1", vhost="orders"}'
        values: '7x10'
      - series: 'rabbitmq_detailed_queue_process_reductions_total{instance="data1", queue="intake-1", vhost="orders"}'
        values: '0+9x10'
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqNoLeader
        exp_alerts: []
  - name: "RabbitmqCopyMissing: one copy has crashed"
    interval: 15s
    input_series:
      - {series: 'up{instance="data1", job="rabbitmq_queues"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq_queues"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq_queues"}', values: '1x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data1", queue="intake-1", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-1", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data1", queue="intake-2", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-2", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data3", queue="intake-2", vhost="orders"}', values: '7x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqCopyMissing
        exp_alerts:
          - exp_labels: {severity: warning, queue: intake-1, vhost: orders}
            exp_annotations:
              summary: "The queue intake-1 in orders lacks a copy on a running broker. Copies left: 2."
              dashboard: "/d/freehold-rabbitmq"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqcopymissing"
  - name: "RabbitmqCopyMissing: the third broker is down"
    interval: 15s
    input_series:
      - {series: 'up{instance="data1", job="rabbitmq_queues"}', values: '1x100'}
      - {series: 'up{instance="data2", job="rabbitmq_queues"}', values: '1x100'}
      - {series: 'up{instance="data3", job="rabbitmq_queues"}', values: '0x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data1", queue="intake-1", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-1", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data1", queue="intake-2", vhost="orders"}', values: '7x100'}
      - {series: 'rabbitmq_detailed_raft_term_total{instance="data2", queue="intake-2", vhost="orders"}', values: '7x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqCopyMissing
        exp_alerts: []
  - name: "RabbitmqCopyBehind: one copy of an idle queue is stuck"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_raft_log_last_applied_index{instance="data1", queue="intake-1", vhost="orders"}'
        values: '770x100'
      - series: 'rabbitmq_detailed_raft_log_last_applied_index{instance="data2", queue="intake-1", vhost="orders"}'
        values: '1569x100'
    alert_rule_test:
      - eval_time: 6m
        alertname: RabbitmqCopyBehind
        exp_alerts:
          - exp_labels: {severity: warning, instance: data1, queue: intake-1, vhost: orders}
            exp_annotations:
              summary: "The copy of the queue intake-1 in orders on data1 is minutes behind the others, at entry 770."
              dashboard: "/d/freehold-rabbitmq"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqcopybehind"
  - name: "RabbitmqCopyBehind: a busy queue is scraped at different moments, and another is idle"
    interval: 15s
    input_series:
      - series: 'rabbitmq_detailed_raft_log_last_applied_index{instance="data1", queue="intake-1", vhost="orders"}'
        values: '0+1000x100'
      - series: 'rabbitmq_detailed_raft_log_last_applied_index{instance="data2", queue="intake-1", vhost="orders"}'
        values: '2000+1000x100'
      - series: 'rabbitmq_detailed_raft_log_last_applied_index{instance="data1", queue="intake-2", vhost="orders"}'
        values: '7x100'
      - series: 'rabbitmq_detailed_raft_log_last_applied_index{instance="data2", queue="intake-2", vhost="orders"}'
        values: '7x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: RabbitmqCopyBehind
        exp_alerts: []
  - name: "RabbitmqConnectionsFull: 17,000 of 20,000"
    interval: 15s
    input_series:
      - series: 'rabbitmq_process_open_fds{instance="data1", job="rabbitmq", zone="a"}'
        values: '17000x100'
      - series: 'rabbitmq_process_max_fds{instance="data1", job="rabbitmq", zone="a"}'
        values: '20000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: RabbitmqConnectionsFull
        exp_alerts:
          - exp_labels:
              instance: "data1"
              job: "rabbitmq"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-rabbitmq?var-host=data1"
              runbook: "docs/runbooks/rabbitmq.md#rabbitmqconnectionsfull"
              summary: "RabbitMQ on data1 uses 85% of the connections and files that it may open."
  - name: "RabbitmqConnectionsFull: not yet"
    interval: 15s
    input_series:
      - series: 'rabbitmq_process_open_fds{instance="data1", job="rabbitmq", zone="a"}'
        values: '15000x100'
      - series: 'rabbitmq_process_max_fds{instance="data1", job="rabbitmq", zone="a"}'
        values: '20000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: RabbitmqConnectionsFull
        exp_alerts: []
  - name: "PostgresConnectionsFull: 85 of 100"
    interval: 15s
    input_series:
      - series: 'pg_stat_activity_count{instance="data1", zone="a", state="active"}'
        values: '45x100'
      - series: 'pg_stat_activity_count{instance="data1", zone="a", state="idle"}'
        values: '40x100'
      - series: 'pg_settings_max_connections{instance="data1", zone="a"}'
        values: '100x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PostgresConnectionsFull
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-postgresql?var-host=data1"
              runbook: "docs/runbooks/postgresql.md#postgresconnectionsfull"
              summary: "PostgreSQL on data1 uses 85% of the connections that it allows."
  - name: "PostgresConnectionsFull: not yet"
    interval: 15s
    input_series:
      - series: 'pg_stat_activity_count{instance="data1", zone="a", state="active"}'
        values: '35x100'
      - series: 'pg_stat_activity_count{instance="data1", zone="a", state="idle"}'
        values: '40x100'
      - series: 'pg_settings_max_connections{instance="data1", zone="a"}'
        values: '100x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PostgresConnectionsFull
        exp_alerts: []
  - name: "PgbouncerConnectionsFull: 1,700 of 2,000"
    interval: 15s
    input_series:
      - series: 'pgbouncer_used_clients{instance="data1", job="pgbouncer", zone="a"}'
        values: '1700x100'
      - series: 'pgbouncer_config_max_client_connections{instance="data1", job="pgbouncer", zone="a"}'
        values: '2000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PgbouncerConnectionsFull
        exp_alerts:
          - exp_labels:
              instance: "data1"
              job: "pgbouncer"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-pgbouncer?var-host=data1"
              runbook: "docs/runbooks/postgresql.md#pgbouncerconnectionsfull"
              summary: "PgBouncer on data1 uses 85% of the client connections that it allows."
  - name: "PgbouncerConnectionsFull: not yet"
    interval: 15s
    input_series:
      - series: 'pgbouncer_used_clients{instance="data1", job="pgbouncer", zone="a"}'
        values: '1500x100'
      - series: 'pgbouncer_config_max_client_connections{instance="data1", job="pgbouncer", zone="a"}'
        values: '2000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PgbouncerConnectionsFull
        exp_alerts: []
  - name: "PostgresLongTransaction: open for eleven minutes"
    interval: 15s
    input_series:
      - series: 'pg_long_running_transactions_oldest_timestamp_seconds{instance="data1", zone="a", job="postgres"}'
        values: '660x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PostgresLongTransaction
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-postgresql?var-host=data1"
              runbook: "docs/runbooks/postgresql.md#postgreslongtransaction"
              summary: "A transaction on data1 has been open for 11m 0s. Until it ends, PostgreSQL cannot remove dead rows."
  - name: "PostgresLongTransaction: not yet"
    interval: 15s
    input_series:
      - series: 'pg_long_running_transactions_oldest_timestamp_seconds{instance="data1", zone="a", job="postgres"}'
        values: '100x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PostgresLongTransaction
        exp_alerts: []
  - name: "PostgresWraparound: half of the numbers are used"
    interval: 15s
    input_series:
      - series: 'pg_database_wraparound_age_datfrozenxid_seconds{instance="data1", zone="a", datname="orders"}'
        values: '1100000000x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: PostgresWraparound
        exp_alerts:
          - exp_labels:
              datname: "orders"
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-postgresql"
              runbook: "docs/runbooks/postgresql.md#postgreswraparound"
              summary: "The database orders has used 1.1G transaction numbers since its last freeze. At 2.1G it accepts no more writes."
  - name: "PostgresWraparound: not yet"
    interval: 15s
    input_series:
      - series: 'pg_database_wraparound_age_datfrozenxid_seconds{instance="data1", zone="a", datname="orders"}'
        values: '200000000x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: PostgresWraparound
        exp_alerts: []
  - name: "PgbouncerClientsWait: for more than a minute"
    interval: 15s
    input_series:
      - series: 'pgbouncer_pools_client_waiting_connections{instance="data1", zone="a", database="orders", user="orders"}'
        values: '3x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PgbouncerClientsWait
        exp_alerts:
          - exp_labels:
              database: "orders"
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-pgbouncer?var-host=data1"
              runbook: "docs/runbooks/postgresql.md#pgbouncerclientswait"
              summary: "PgBouncer on data1: 3 clients wait for a connection to the database orders."
  - name: "PgbouncerClientsWait: not yet"
    interval: 15s
    input_series:
      - series: 'pgbouncer_pools_client_waiting_connections{instance="data1", zone="a", database="orders", user="orders"}'
        values: '3 3 0x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: PgbouncerClientsWait
        exp_alerts: []
  - name: "ValkeyDown: one instance"
    interval: 15s
    input_series:
      - series: 'redis_up{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: ValkeyDown
        exp_alerts:
          - exp_labels:
              cluster: "sessions"
              instance: "data1"
              job: "valkey"
              port: "7000"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-valkey?var-host=data1"
              runbook: "docs/runbooks/valkey.md#valkeydown"
              summary: "Valkey on data1, port 7000 (cluster sessions), does not answer (redis_up is 0)."
  - name: "ValkeyDown: not yet"
    interval: 15s
    input_series:
      - series: 'redis_up{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: ValkeyDown
        exp_alerts: []
  - name: "ValkeyMemoryFull: 81 % in use"
    interval: 15s
    input_series:
      - series: 'redis_memory_used_bytes{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '81x100'
      - series: 'redis_memory_max_bytes{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '100x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: ValkeyMemoryFull
        exp_alerts:
          - exp_labels:
              cluster: "sessions"
              instance: "data1"
              job: "valkey"
              port: "7000"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-valkey?var-host=data1"
              runbook: "docs/runbooks/valkey.md#valkeymemoryfull"
              summary: "Valkey on data1, port 7000 (cluster sessions), uses 81% of its memory."
  - name: "ValkeyMemoryFull: not yet"
    interval: 15s
    input_series:
      - series: 'redis_memory_used_bytes{cluster="cache", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '99x100'
      - series: 'redis_memory_max_bytes{cluster="cache", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '100x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: ValkeyMemoryFull
        exp_alerts: []
  - name: "ValkeyNoPrimary: the primary has no replica"
    interval: 15s
    input_series:
      - series: 'up{cluster="store-shop", instance="data1", job="valkey"}'
        values: '1x100'
      - series: 'up{cluster="store-shop", instance="data2", job="valkey"}'
        values: '1x100'
      - series: 'up{cluster="store-shop", instance="data3", job="valkey"}'
        values: '1x100'
      - series: 'redis_instance_info{cluster="store-shop", instance="data1", job="valkey", role="master"}'
        values: '1x100'
      - series: 'redis_connected_slaves{cluster="store-shop", instance="data1", job="valkey"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: ValkeyNoPrimary
        exp_alerts:
          - exp_labels:
              cluster: "store-shop"
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-valkey"
              runbook: "docs/runbooks/valkey.md#valkeynoprimary"
              summary: "None of the 3 servers of the Valkey store-shop is a primary with a replica."
  - name: "ValkeyNoPrimary: not yet"
    interval: 15s
    input_series:
      - series: 'up{cluster="store-shop", instance="data1", job="valkey"}'
        values: '1x100'
      - series: 'up{cluster="store-shop", instance="data2", job="valkey"}'
        values: '1x100'
      - series: 'up{cluster="store-shop", instance="data3", job="valkey"}'
        values: '1x100'
      - series: 'redis_instance_info{cluster="store-shop", instance="data1", job="valkey", role="master"}'
        values: '1x100'
      - series: 'redis_connected_slaves{cluster="store-shop", instance="data1", job="valkey"}'
        values: '1x100'
      - series: 'up{cluster="store-alone", instance="data1", job="valkey"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: ValkeyNoPrimary
        exp_alerts: []
  - name: "ValkeySlotsUncovered: a third of the slots has no primary"
    interval: 15s
    input_series:
      - series: 'redis_cluster_slots_ok{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '10923x100'
      - series: 'redis_cluster_slots_ok{cluster="cache", instance="data1", job="valkey", port="7100", zone="a"}'
        values: '16384x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: ValkeySlotsUncovered
        exp_alerts:
          - exp_labels:
              cluster: "sessions"
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-valkey"
              runbook: "docs/runbooks/valkey.md#valkeyslotsuncovered"
              summary: "Only 10923 of the 16384 slots of the Valkey cluster sessions have a primary."
  - name: "ValkeySlotsUncovered: not yet"
    interval: 15s
    input_series:
      - series: 'redis_cluster_slots_ok{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}'
        values: '16384x100'
      - series: 'redis_cluster_slots_ok{cluster="cache", instance="data1", job="valkey", port="7100", zone="a"}'
        values: '16384x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: ValkeySlotsUncovered
        exp_alerts: []
  - name: "ValkeyPrimariesTogether: both instances of a host are primaries"
    interval: 15s
    input_series:
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a", role="master"}'
        values: '1x100'
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7001", zone="a", role="master"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: ValkeyPrimariesTogether
        exp_alerts:
          - exp_labels:
              cluster: "sessions"
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-valkey?var-host=data1"
              runbook: "docs/runbooks/valkey.md#valkeyprimariestogether"
              summary: "data1 has 2 primaries of the Valkey cluster sessions. If the host fails, they all fail at once."
  - name: "ValkeyPrimariesTogether: another host is down, so there is no other place"
    interval: 15s
    input_series:
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a", role="master"}'
        values: '1x100'
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7001", zone="a", role="master"}'
        values: '1x100'
      - {series: 'up{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}', values: '1x100'}
      - {series: 'up{cluster="sessions", instance="data2", job="valkey", port="7000", zone="b"}', values: '0x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: ValkeyPrimariesTogether
        exp_alerts: []
  - name: "ValkeyPrimariesTogether: another exporter does not answer, but its host is up"
    interval: 15s
    input_series:
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a", role="master"}'
        values: '1x100'
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7001", zone="a", role="master"}'
        values: '1x100'
      - {series: 'up{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a"}', values: '1x100'}
      - {series: 'up{cluster="sessions", instance="data2", job="valkey", port="7000", zone="b"}', values: '0x100'}
      - {series: 'up{instance="data2", job="node", zone="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: ValkeyPrimariesTogether
        exp_alerts:
          - exp_labels:
              cluster: "sessions"
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-valkey?var-host=data1"
              runbook: "docs/runbooks/valkey.md#valkeyprimariestogether"
              summary: "data1 has 2 primaries of the Valkey cluster sessions. If the host fails, they all fail at once."
  - name: "ValkeyPrimariesTogether: the primary restarted while this Prometheus was down"
    interval: 15s
    input_series:
      - series: 'redis_instance_info{cluster="sessions", instance="data1", port="7000", role="master", run_id="a"}'
        values: '1 1'
      - series: 'redis_instance_info{cluster="sessions", instance="data1", port="7000", role="master", run_id="b"}'
        values: '_ _ _ 1x20'
      - {series: 'up{cluster="sessions", instance="data1", job="valkey", port="7000"}', values: '1 1 _ 1x20'}
    alert_rule_test:
      - eval_time: 5m
        alertname: ValkeyPrimariesTogether
        exp_alerts: []
  - name: "ValkeyPrimariesTogether: not yet"
    interval: 15s
    input_series:
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7000", zone="a", role="master"}'
        values: '1x100'
      - series: 'redis_instance_info{cluster="sessions", instance="data1", job="valkey", port="7001", zone="a", role="slave"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: ValkeyPrimariesTogether
        exp_alerts: []

  - name: "EtcdNearlyFull: at 85 %, but not at 75 %"
    interval: 15s
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="data1", job="etcd", zone="a"}', values: '85x30'}
      - {series: 'etcd_server_quota_backend_bytes{instance="data1", job="etcd", zone="a"}', values: '100x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="data2", job="etcd", zone="b"}', values: '75x30'}
      - {series: 'etcd_server_quota_backend_bytes{instance="data2", job="etcd", zone="b"}', values: '100x30'}
    alert_rule_test:
      - {eval_time: 4m, alertname: EtcdNearlyFull, exp_alerts: []}
      - eval_time: 6m
        alertname: EtcdNearlyFull
        exp_alerts:
          - exp_labels: {instance: data1, severity: warning}
            exp_annotations:
              dashboard: /d/freehold-etcd?var-host=data1
              runbook: docs/runbooks/etcd.md#etcdnearlyfull
              summary: etcd on data1 uses 85% of its quota.
