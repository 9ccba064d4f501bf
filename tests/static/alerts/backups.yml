---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/backups.yml]
evaluation_interval: 5m
tests:
  - name: "BackupOld: one place never got a backup, and another host took over for the other place"
    interval: 5m
    input_series:
      - {series: 'freehold_backup_interval_seconds{instance="a"}', values: '3600x40'}
      - {series: 'freehold_backup_since_timestamp_seconds{part="database", place="offsite"}', values: '0x40'}
      - {series: 'freehold_backup_since_timestamp_seconds{part="database", place="buckets"}', values: '0x40'}
      - series: 'freehold_backup_done_timestamp_seconds{instance="a", part="database", place="buckets"}'
        values: '0x40'
      - series: 'freehold_backup_done_timestamp_seconds{instance="b", part="database", place="buckets"}'
        values: '0+300x40'
    alert_rule_test:
      - {eval_time: 150m, alertname: BackupOld, exp_alerts: []}
      - eval_time: 3h
        alertname: BackupOld
        exp_alerts:
          - exp_labels: {severity: warning, part: database, place: offsite}
            exp_annotations:
              dashboard: /d/freehold-postgresql
              runbook: docs/runbooks/backups.md#backupold
              summary: No backup of database has reached the place offsite for 3h 0m 0s.
  - name: "BackupUntested: two nights without a test"
    interval: 5m
    input_series:
      - {series: 'freehold_backup_done_timestamp_seconds{part="test", place="buckets"}', values: '0x600'}
    alert_rule_test:
      - {eval_time: 48h, alertname: BackupUntested, exp_alerts: []}
      - eval_time: 49h
        alertname: BackupUntested
        exp_alerts:
          - exp_labels: {severity: warning, part: test, place: buckets}
            exp_annotations:
              dashboard: /d/freehold-postgresql
              runbook: docs/runbooks/backups.md#backupuntested
              summary: No restore from the place buckets has worked for 2d 1h 0m 0s.
  - name: "BackupWalWaits: a place is down"
    interval: 5m
    input_series:
      - {series: 'freehold_backup_wal_wait_seconds{instance="data1", zone="a"}', values: '0+300x9'}
    alert_rule_test:
      - {eval_time: 10m, alertname: BackupWalWaits, exp_alerts: []}
      - eval_time: 15m
        alertname: BackupWalWaits
        exp_alerts:
          - exp_labels: {severity: critical, instance: data1, zone: a}
            exp_annotations:
              dashboard: /d/freehold-postgresql
              runbook: docs/runbooks/backups.md#backupwalwaits
              summary: "data1: WAL has waited 15m 0s for the archive."
  - name: "BucketCopiesMissing: one host cannot send its objects"
    interval: 5m
    input_series:
      - {series: 'freehold_storage_copied_timestamp_seconds{instance="a"}', values: '0x9'}
      - {series: 'freehold_storage_copied_timestamp_seconds{instance="b"}', values: '0+300x9'}
    alert_rule_test:
      - {eval_time: 20m, alertname: BucketCopiesMissing, exp_alerts: []}
      - eval_time: 25m
        alertname: BucketCopiesMissing
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              dashboard: /d/freehold-hosts
              runbook: docs/runbooks/backups.md#bucketcopiesmissing
              summary: For 25m 0s, not every data host has had a copy of every object.
  - name: "BucketFull: only a bucket with a quota"
    interval: 5m
    input_series:
      - {series: 'freehold_bucket_bytes{bucket="backups"}', values: '1000x9'}
      - {series: 'freehold_bucket_bytes{bucket="pictures"}', values: '90x2 95x6'}
      - {series: 'freehold_bucket_quota_bytes{bucket="pictures"}', values: '100x9'}
    alert_rule_test:
      - {eval_time: 10m, alertname: BucketFull, exp_alerts: []}
      - eval_time: 25m
        alertname: BucketFull
        exp_alerts:
          - exp_labels: {severity: warning, bucket: pictures}
            exp_annotations:
              dashboard: /d/freehold-hosts
              runbook: docs/runbooks/backups.md#bucketfull
              summary: The bucket pictures uses 95% of its quota.
