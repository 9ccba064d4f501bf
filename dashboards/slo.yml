---
# What users are promised. `make dashboards` generates the rules and alerts in app/alerts/slo.yml, the
# dashboard SLO and the table in the manual from this file. `events` counts all events, `good` the good ones.
days: 30
# No alert fires for fewer bad events than this in its long window, whatever their share is. At night there are few
# requests, and a single bad one is already a large share.
least_missed: 10
objectives:
  - name: availability
    alert: OrdersAvailability
    percent: 99.95
    promise: requests to the order service are answered without a 5xx error
    missed: requests got a 5xx error
    # The edge also answers requests that no app host can answer.
    measured: at the edge
    events: haproxy_backend_http_responses_total{job="haproxy", proxy=~"orders-api_.+"}
    good: haproxy_backend_http_responses_total{job="haproxy", proxy=~"orders-api_.+", code!="5xx"}
  - name: latency
    alert: OrdersLatency
    percent: 99
    promise: requests are answered within 100 ms
    missed: requests took longer than 100 ms
    measured: in the replicas
    events: orders_http_request_seconds_count{route!~"/(livez|readyz|metrics)"}
    good: orders_http_request_seconds_bucket{route!~"/(livez|readyz|metrics)", le="0.1"}
  - name: settlement
    alert: OrdersSettlement
    percent: 99
    promise: orders are processed within a second after they are accepted
    missed: orders took longer than a second to process
    measured: in the workers
    events: orders_settlement_lag_seconds_count
    good: orders_settlement_lag_seconds_bucket{le="1.0"}
