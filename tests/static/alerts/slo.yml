---
# Each alert fires at its burn rate, and not at the lower rate of a slower one.
rule_files: [../../../app/alerts/slo.yml]
evaluation_interval: 1m
# Without a fixed order, a rule may or may not see the newest values of the rules before it.
group_eval_order: [service levels, "service levels, long windows", "service levels, days", "service levels, alerts"]
tests:
  - name: "availability: 2 % are bad"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+98x80'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+2x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsfast"
              summary: "In the last hour, 2% of the requests got a 5xx error. The service level allows 0.05%."
  - name: "availability: 0.5 % are bad"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+99.5x80'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0.5x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts: []
  - name: "latency: 20 % are bad"
    interval: 1m
    input_series:
      - series: 'orders_http_request_seconds_count{instance="app1", job="services", route="/v1/orders", status="202"}'
        values: '0+100x80'
      - series: 'orders_http_request_seconds_bucket{instance="app1", job="services", route="/v1/orders", status="202", le="0.1"}'
        values: '0+80x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersLatencyBurnsFast
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "latency"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#orderslatencyburnsfast"
              summary: "In the last hour, 20% of the requests took longer than 100 ms. The service level allows 1%."
  - name: "latency: the first requests of a new platform are slow"
    interval: 1m
    input_series:
      - series: 'orders_http_request_seconds_count{instance="app1", job="services", route="/v1/orders", status="202"}'
        values: '0 20 40x10'
      - series: 'orders_http_request_seconds_bucket{instance="app1", job="services", route="/v1/orders", status="202", le="0.1"}'
        values: '0 10 20x10'
    alert_rule_test:
      - {eval_time: 4m, alertname: OrdersLatencyBurnsFast, exp_alerts: []}
      - {eval_time: 4m, alertname: OrdersLatencyBurnsSlow, exp_alerts: []}
      - {eval_time: 4m, alertname: OrdersLatencyBurnsForDays, exp_alerts: []}
  - name: "latency: 10 % are bad"
    interval: 1m
    input_series:
      - series: 'orders_http_request_seconds_count{instance="app1", job="services", route="/v1/orders", status="202"}'
        values: '0+100x80'
      - series: 'orders_http_request_seconds_bucket{instance="app1", job="services", route="/v1/orders", status="202", le="0.1"}'
        values: '0+90x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersLatencyBurnsFast
        exp_alerts: []
  - name: "settlement: 20 % are bad"
    interval: 1m
    input_series:
      - series: 'orders_settlement_lag_seconds_count{instance="app1", job="services"}'
        values: '0+100x80'
      - series: 'orders_settlement_lag_seconds_bucket{instance="app1", job="services", le="1.0"}'
        values: '0+80x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersSettlementBurnsFast
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "settlement"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#orderssettlementburnsfast"
              summary: "In the last hour, 20% of the orders took longer than a second to process. The service level allows 1%."
  - name: "settlement: 10 % are bad"
    interval: 1m
    input_series:
      - series: 'orders_settlement_lag_seconds_count{instance="app1", job="services"}'
        values: '0+100x80'
      - series: 'orders_settlement_lag_seconds_bucket{instance="app1", job="services", le="1.0"}'
        values: '0+90x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersSettlementBurnsFast
        exp_alerts: []
  - name: "availability: an hour without a good response"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+100x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsfast"
              summary: "In the last hour, 100% of the requests got a 5xx error. The service level allows 0.05%."
  - name: "availability: the fault is over"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+50x60 3100+100x20'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+50x60 3000x20'
    alert_rule_test:
      - eval_time: 60m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsfast"
              summary: "In the last hour, 50% of the requests got a 5xx error. The service level allows 0.05%."
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts: []
  - name: "availability: a fault, and no requests after it"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+50x60 3000x20'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+50x60 3000x20'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts: []
  - name: "availability: 3 of 60 requests in an hour are bad, too few for an alert"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+0.95x80'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0.05x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts: []
  - name: "availability: 12 of 60 requests in an hour are bad"
    interval: 1m
    input_series:
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+0.8x80'
      - series: 'haproxy_backend_http_responses_total{instance="edge1", job="haproxy", proxy="orders-api_2000_1", code="5xx"}'
        values: '0+0.2x80'
    alert_rule_test:
      - eval_time: 70m
        alertname: OrdersAvailabilityBurnsFast
        exp_alerts:
          - exp_labels:
              severity: "critical"
              slo: "availability"
            exp_annotations:
              dashboard: "/d/freehold-slo"
              runbook: "app/docs/runbooks.md#ordersavailabilityburnsfast"
              summary: "In the last hour, 20% of the requests got a 5xx error. The service level allows 0.05%."
