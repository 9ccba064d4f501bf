---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../app/alerts/orders.yml]
evaluation_interval: 15s
tests:
  - name: "OrdersWorkerPaused: for longer than a failover takes"
    interval: 15s
    input_series:
      - series: 'orders_worker_paused{instance="app1", job="services", service="orders-worker", replica="1", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: OrdersWorkerPaused
        exp_alerts:
          - exp_labels:
              instance: "app1"
              replica: "1"
              service: "orders-worker"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-replicas?var-host=app1"
              runbook: "app/docs/runbooks.md#ordersworkerpaused"
              summary: "A worker on app1 waits for the database and processes no orders (orders_worker_paused is 1)."
  - name: "OrdersWorkerPaused: not yet"
    interval: 15s
    input_series:
      - series: 'orders_worker_paused{instance="app1", job="services", service="orders-worker", replica="1", zone="a"}'
        values: '1x4 0x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: OrdersWorkerPaused
        exp_alerts: []
  - name: "OrdersEventsLate: a broker confirms nothing"
    interval: 15s
    input_series:
      - series: 'orders_outbox_age_seconds{instance="app1", job="services", service="orders-worker", replica="1", zone="a"}'
        values: '0+15x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: OrdersEventsLate
        exp_alerts:
          - exp_labels:
              instance: "app1"
              replica: "1"
              service: "orders-worker"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-orders"
              runbook: "app/docs/runbooks.md#orderseventslate"
              summary: "app1: the oldest unpublished event is 5m 0s old."
  - name: "OrdersEventsLate: as long as a failover takes"
    interval: 15s
    input_series:
      - series: 'orders_outbox_age_seconds{instance="app1", job="services", service="orders-worker", replica="1", zone="a"}'
        values: '0 15 30 45 60 75 90 105 0x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: OrdersEventsLate
        exp_alerts: []
  - name: "OrdersWebhooksLate: no worker sends webhooks"
    interval: 15s
    input_series:
      - series: 'orders_webhook_due_age_seconds{instance="app1", job="services", service="orders-worker", replica="1", zone="a"}'
        values: '0+15x100'
    alert_rule_test:
      - eval_time: 15m
        alertname: OrdersWebhooksLate
        exp_alerts:
          - exp_labels:
              instance: "app1"
              replica: "1"
              service: "orders-worker"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-orders"
              runbook: "app/docs/runbooks.md#orderswebhookslate"
              summary: "app1: a webhook has been due for 15m 0s."
  - name: "OrdersWebhooksLate: a peak that the workers catch up with"
    interval: 15s
    input_series:
      - series: 'orders_webhook_due_age_seconds{instance="app1", job="services", service="orders-worker", replica="1", zone="a"}'
        values: '0+15x25 0x100'
    alert_rule_test:
      - eval_time: 15m
        alertname: OrdersWebhooksLate
        exp_alerts: []
