---
groups:
  - name: orders
    rules:
      - record: orders:requests:rate5m
        expr: sum by (route, method, status) (rate(orders_http_request_seconds_count[5m]))
      # Panels calculate quantiles from these, so that they read a few series instead of those of all replicas.
      - record: route_le:orders_http_request_seconds_bucket:rate5m
        expr: sum by (route, le) (rate(orders_http_request_seconds_bucket[5m]))
      - record: le:orders_intake_seconds_bucket:rate5m
        expr: sum by (le) (rate(orders_intake_seconds_bucket[5m]))
      - record: le:orders_queue_age_seconds_bucket:rate5m
        expr: sum by (le) (rate(orders_queue_age_seconds_bucket[5m]))
      - record: le:orders_batch_seconds_bucket:rate5m
        expr: sum by (le) (rate(orders_batch_seconds_bucket[5m]))
      - record: le:orders_settlement_lag_seconds_bucket:rate5m
        expr: sum by (le) (rate(orders_settlement_lag_seconds_bucket[5m]))

      - alert: OrdersWorkerPaused
        expr: max by (instance, zone, service, replica) (orders_worker_paused) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            A worker on {{ $labels.instance }} waits for the database and processes no orders
            (orders_worker_paused is {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-replicas?var-host={{ $labels.instance }}"
          runbook: app/docs/runbooks.md#ordersworkerpaused
      - alert: OrdersEventsLate
        expr: max by (instance, zone, service, replica) (orders_outbox_age_seconds) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the oldest unpublished event is {{ $value | humanizeDuration }} old."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-orders"
          runbook: app/docs/runbooks.md#orderseventslate
      - alert: OrdersWebhooksLate
        expr: max by (instance, zone, service, replica) (orders_webhook_due_age_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a webhook has been due for {{ $value | humanizeDuration }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-orders"
          runbook: app/docs/runbooks.md#orderswebhookslate
      - alert: RabbitmqQueueWithoutConsumer
        expr: queue:consumers:max{queue=~"intake-[0-9]+"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The queue {{ $labels.queue }} has {{ $value }} consumers, so its messages wait."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: app/docs/runbooks.md#rabbitmqqueuewithoutconsumer
      - alert: RabbitmqQueueLong
        expr: queue:messages:max{queue=~"intake-[0-9]+"} > 10000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} messages wait in the queue {{ $labels.queue }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: app/docs/runbooks.md#rabbitmqqueuelong
