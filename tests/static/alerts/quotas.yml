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
              runbook: docs/runbooks/postgresql.md#databasenearquota
              summary: The database shop uses 90% of its quota.
      - {eval_time: 7m, alertname: DatabaseStopped, exp_alerts: []}
      - eval_time: 10m
        alertname: DatabaseStopped
        exp_alerts:
          - exp_labels: {severity: critical, database: shop}
            exp_annotations:
              dashboard: /d/freehold-postgresql
              runbook: docs/runbooks/postgresql.md#databasestopped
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
              runbook: docs/runbooks/backups.md#bucketfull
              summary: The bucket pictures uses 95% of its quota.
  - name: "RabbitmqQueueFills: by bytes or by messages, and only with a quota"
    interval: 1m
    input_series:
      - {series: 'freehold_queue_quota_bytes{vhost="shop",instance="node1"}', values: '102400x9'}
      - {series: 'freehold_queue_quota_bytes{vhost="shop",instance="node2"}', values: '102400x9'}
      - {series: 'rabbitmq_detailed_queue_messages{vhost="shop",queue="large"}', values: '1x9'}
      - {series: 'rabbitmq_detailed_queue_messages_bytes{vhost="shop",queue="large"}', values: '51200x4 61440x4'}
      - {series: 'rabbitmq_detailed_queue_messages{vhost="shop",queue="many"}', values: '50x4 70x4'}
      - {series: 'rabbitmq_detailed_queue_messages_bytes{vhost="shop",queue="many"}', values: '100x9'}
      - {series: 'rabbitmq_detailed_queue_messages{vhost="other",queue="many"}', values: '9000x9'}
    alert_rule_test:
      - {eval_time: 3m, alertname: RabbitmqQueueFills, exp_alerts: []}
      - eval_time: 7m
        alertname: RabbitmqQueueFills
        exp_alerts:
          - exp_labels: {severity: critical, vhost: shop, queue: large}
            exp_annotations:
              dashboard: /d/freehold-rabbitmq
              runbook: docs/runbooks/rabbitmq.md#rabbitmqqueuefills
              summary: The queue large in shop uses 60% of its quota. When it is full, it refuses messages.
          - exp_labels: {severity: critical, vhost: shop, queue: many}
            exp_annotations:
              dashboard: /d/freehold-rabbitmq
              runbook: docs/runbooks/rabbitmq.md#rabbitmqqueuefills
              summary: The queue many in shop uses 70% of its quota. When it is full, it refuses messages.
