---
# Tests over hours and days. Their steps are longer than those of other tests, otherwise they would take minutes.
rule_files: [../../../app/alerts/slo.yml]
evaluation_interval: 4m
# Without a fixed order, a rule may or may not see the newest values of the rules before it.
group_eval_order: [service levels, "service levels, long windows", "service levels, days", "service levels, alerts"]
tests:
  - name: "availability: 0.5 % are bad"
    interval: 4m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+99.5x100'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0.5x100'
    alert_rule_test:
      - eval_time: 368m
        alertname: OrdersAvailabilityBurnsSlow
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsslow"
              summary: "In the last 6 hours, 0.5% of the requests got a 5xx error. The service level allows 0.05%."
  - name: "availability: 0.1 % are bad"
    interval: 4m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+99.9x1090'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0.1x1090'
    alert_rule_test:
      - eval_time: 368m
        alertname: OrdersAvailabilityBurnsSlow
        exp_alerts: []
      - eval_time: 4328m
        alertname: OrdersAvailabilityBurnsForDays
        exp_alerts:
          - exp_labels:
              severity: "warning"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsfordays"
              summary: "In the last 3 days, 0.1% of the requests got a 5xx error. The service level allows 0.05%."
  - name: "availability: 0.04 % are bad"
    interval: 4m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+99.96x1090'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0.04x1090'
    alert_rule_test:
      - eval_time: 4328m
        alertname: OrdersAvailabilityBurnsForDays
        exp_alerts: []
  - name: "latency: 10 % are bad"
    interval: 4m
    input_series:
      - series: 'orders_http_request_seconds_count{instance="app1", job="services", route="/v1/orders", status="202"}'
        values: '0+100x100'
      - series: 'orders_http_request_seconds_bucket{instance="app1", job="services", route="/v1/orders", status="202", le="0.1"}'
        values: '0+90x100'
    alert_rule_test:
      - eval_time: 368m
        alertname: OrdersLatencyBurnsSlow
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "latency"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#orderslatencyburnsslow"
              summary: "In the last 6 hours, 10% of the requests took longer than 100 ms. The service level allows 1%."
  - name: "latency: 3 % are bad"
    interval: 4m
    input_series:
      - series: 'orders_http_request_seconds_count{instance="app1", job="services", route="/v1/orders", status="202"}'
        values: '0+100x1090'
      - series: 'orders_http_request_seconds_bucket{instance="app1", job="services", route="/v1/orders", status="202", le="0.1"}'
        values: '0+97x1090'
    alert_rule_test:
      - eval_time: 368m
        alertname: OrdersLatencyBurnsSlow
        exp_alerts: []
      - eval_time: 4328m
        alertname: OrdersLatencyBurnsForDays
        exp_alerts:
          - exp_labels:
              severity: "warning"
              slo: "latency"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#orderslatencyburnsfordays"
              summary: "In the last 3 days, 3% of the requests took longer than 100 ms. The service level allows 1%."
  - name: "latency: 0.5 % are bad"
    interval: 4m
    input_series:
      - series: 'orders_http_request_seconds_count{instance="app1", job="services", route="/v1/orders", status="202"}'
        values: '0+100x1090'
      - series: 'orders_http_request_seconds_bucket{instance="app1", job="services", route="/v1/orders", status="202", le="0.1"}'
        values: '0+99.5x1090'
    alert_rule_test:
      - eval_time: 4328m
        alertname: OrdersLatencyBurnsForDays
        exp_alerts: []
  - name: "settlement: 10 % are bad"
    interval: 4m
    input_series:
      - series: 'orders_settlement_lag_seconds_count{instance="app1", job="services"}'
        values: '0+100x100'
      - series: 'orders_settlement_lag_seconds_bucket{instance="app1", job="services", le="1.0"}'
        values: '0+90x100'
    alert_rule_test:
      - eval_time: 368m
        alertname: OrdersSettlementBurnsSlow
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "settlement"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#orderssettlementburnsslow"
              summary: "In the last 6 hours, 10% of the orders took longer than a second to process. The service level allows 1%."
  - name: "settlement: 3 % are bad"
    interval: 4m
    input_series:
      - series: 'orders_settlement_lag_seconds_count{instance="app1", job="services"}'
        values: '0+100x1090'
      - series: 'orders_settlement_lag_seconds_bucket{instance="app1", job="services", le="1.0"}'
        values: '0+97x1090'
    alert_rule_test:
      - eval_time: 368m
        alertname: OrdersSettlementBurnsSlow
        exp_alerts: []
      - eval_time: 4328m
        alertname: OrdersSettlementBurnsForDays
        exp_alerts:
          - exp_labels:
              severity: "warning"
              slo: "settlement"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#orderssettlementburnsfordays"
              summary: "In the last 3 days, 3% of the orders took longer than a second to process. The service level allows 1%."
  - name: "settlement: 0.5 % are bad"
    interval: 4m
    input_series:
      - series: 'orders_settlement_lag_seconds_count{instance="app1", job="services"}'
        values: '0+100x1090'
      - series: 'orders_settlement_lag_seconds_bucket{instance="app1", job="services", le="1.0"}'
        values: '0+99.5x1090'
    alert_rule_test:
      - eval_time: 4328m
        alertname: OrdersSettlementBurnsForDays
        exp_alerts: []
  - name: "availability: two bad days after a good one"
    interval: 4m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+100x360 36000+99.9x720'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0x360 0+0.1x720'
    alert_rule_test:
      - eval_time: 1440m
        alertname: OrdersAvailabilityBurnsForDays
        exp_alerts: []
      - eval_time: 4320m
        alertname: OrdersAvailabilityBurnsForDays
        exp_alerts:
          - exp_labels:
              severity: "warning"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsfordays"
              summary: "In the last 3 days, 0.06663% of the requests got a 5xx error. The service level allows 0.05%."
