---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/data.yml, ../../../roles/prometheus/files/rules/backups.yml]
evaluation_interval: 1m
tests:
  - name: "DatabaseNearQuota and DatabaseStopped: only the database that grows"
    interval: 1m
    input_series:
      - {series: 'freehold_database_bytes{database="wiki"}', values: '5000x20'}
      - {series: 'freehold_database_stopped{database="wiki"}', values: '0x20'}
      - {series: 'freehold_database_bytes{database="shop"}', values: '800x3 900x3 1024x12'}
      - {series: 'freehold_database_quota_bytes{database="shop"}', values: '1000x20'}
      - {series: 'freehold_database_stopped{database="shop"}', values: '0x7 1 0x11'}
    alert_rule_test:
      - {eval_time: 3m, alertname: DatabaseNearQuota, exp_alerts: []}
      - eval_time: 6m
        alertname: DatabaseNearQuota
        exp_alerts:
          - exp_labels: {severity: warning, database: shop}
            exp_annotations:
              dashboard: /d/freehold-postgresql
              runbook: docs/runbooks/DatabaseStopped.md
              summary: The database shop uses 90% of its quota.
      - {eval_time: 7m, alertname: DatabaseStopped, exp_alerts: []}
      - eval_time: 10m
        alertname: DatabaseStopped
        exp_alerts:
          - exp_labels: {severity: critical, database: shop}
            exp_annotations:
              dashboard: /d/freehold-postgresql
              runbook: docs/runbooks/DatabaseStopped.md
              summary: The database shop was stopped because it took too much of the disk. It has 1kiB.
      - {eval_time: 15m, alertname: DatabaseStopped, exp_alerts: []}
  - name: "BucketFull: many small objects"
    interval: 1m
    input_series:
      - {series: 'freehold_bucket_bytes{bucket="pictures"}', values: '1x20'}
      - {series: 'freehold_bucket_quota_bytes{bucket="pictures"}', values: '100x20'}
      - {series: 'freehold_bucket_objects{bucket="pictures"}', values: '90x9 95x10'}
      - {series: 'freehold_bucket_quota_objects{bucket="pictures"}', values: '100x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: BucketFull, exp_alerts: []}
      - eval_time: 16m
        alertname: BucketFull
        exp_alerts:
          - exp_labels: {severity: warning, bucket: pictures}
            exp_annotations:
              dashboard: /d/freehold-hosts
              runbook: docs/runbooks/BucketFull.md
              summary: The bucket pictures uses 95% of its quota.
