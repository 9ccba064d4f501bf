---
# The metrics for dashboards have the name of the service, whatever its backends are called.
rule_files: [../../../roles/prometheus/files/rules/services.yml]
evaluation_interval: 15s
tests:
  - name: "services: backends of the same service are added up"
    interval: 15s
    input_series:
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="orders-api_2000_1", code="2xx"}'
        values: '0+15x20'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="e2", proxy="orders-api_300_9_retry_posts", code="2xx"}'
        values: '0+15x20'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="e2", proxy="orders-api_uploads", code="2xx"}'
        values: '0+15x20'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="identity_5000_1", code="5xx"}'
        values: '0+15x20'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="none", code="4xx"}'
        values: '0+15x20'
      - series: 'haproxy_backend_http_responses_total{job="host_proxy", instance="app1", proxy="service-orders-api", code="2xx"}'
        values: '0+15x20'
      - series: 'haproxy_backend_total_time_average_seconds{job="haproxy", instance="edge1", proxy="orders-api_2000_1"}'
        values: '0.01x20'
      - series: 'haproxy_backend_total_time_average_seconds{job="haproxy", instance="edge1", proxy="orders-api_8000_0"}'
        values: '0.5x20'
      - series: 'haproxy_backend_total_time_average_seconds{job="haproxy", instance="edge1", proxy="orders-api_uploads"}'
        values: '90x20'
      - series: 'haproxy_server_status{job="host_proxy", instance="app1", proxy="service-orders-api", server="r1", state="UP"}'
        values: '1x20'
      - series: 'haproxy_server_status{job="host_proxy", instance="app1", proxy="service-orders-api", server="r2", state="UP"}'
        values: '0x20'
      - series: 'haproxy_server_status{job="host_proxy", instance="app1", proxy="service-orders-api", server="r2", state="DOWN"}'
        values: '1x20'
      - series: 'haproxy_server_status{job="host_proxy", instance="ops1", proxy="service-identity", server="local", state="UP"}'
        values: '0x20'
      - series: 'up{job="services", service="orders-api", instance="app1", replica="1"}'
        values: '1x20'
      - series: 'up{job="services", service="orders-api", instance="app1", replica="2"}'
        values: '0x20'
    alert_rule_test: []
    promql_expr_test:
      - expr: service:responses:rate1m
        eval_time: 4m
        exp_samples:
          - {labels: 'service:responses:rate1m{service="orders-api", code="2xx"}', value: 3}
          - {labels: 'service:responses:rate1m{service="identity", code="5xx"}', value: 1}
      - expr: service:request_seconds:mean
        eval_time: 4m
        exp_samples:
          - {labels: 'service:request_seconds:mean{service="orders-api", instance="edge1"}', value: 0.5}
      - expr: service:replicas_up:count
        eval_time: 4m
        exp_samples:
          - {labels: 'service:replicas_up:count{service="orders-api", instance="app1"}', value: 1}
          - {labels: 'service:replicas_up:count{service="identity", instance="ops1"}', value: 0}
      - expr: service:replicas_desired:count
        eval_time: 4m
        exp_samples:
          - {labels: 'service:replicas_desired:count{service="orders-api", instance="app1"}', value: 2}
          - {labels: 'service:replicas_desired:count{service="identity", instance="ops1"}', value: 1}
  - name: "OpenBaoDown: for longer than a restart takes"
    interval: 1m
    input_series:
      - series: 'haproxy_server_status{job="host_proxy", instance="ops1", proxy="service-platform_encryption", server="local", state="UP"}'
        values: '1 0 0 1 0x6'
    alert_rule_test:
      - {eval_time: 5m, alertname: OpenBaoDown, exp_alerts: []}
      - eval_time: 9m
        alertname: OpenBaoDown
        exp_alerts:
          - exp_labels: {severity: critical, service: platform_encryption, instance: ops1}
            exp_annotations:
              summary: "OpenBao on ops1 does not answer (0 servers there are ready)."
              dashboard: "/d/freehold-service"
              runbook: docs/runbooks/services.md#openbaodown
  - name: "KeycloakSplit: two servers that stay apart, but not one that is alone"
    interval: 1m
    input_series:
      - series: 'vendor_cluster_size{job="keycloak", instance="ops1", node="ops1-1"}'
        values: '2 1x9'
      - series: 'vendor_cluster_size{job="keycloak", instance="ops2", node="ops2-1"}'
        values: '2 stale _x3 1x5'
    alert_rule_test:
      - {eval_time: 4m, alertname: KeycloakSplit, exp_alerts: []}
      - {eval_time: 6m, alertname: KeycloakSplit, exp_alerts: []}
      - eval_time: 8m
        alertname: KeycloakSplit
        exp_alerts:
          - exp_labels: {severity: critical, instance: ops1}
            exp_annotations:
              summary: "Keycloak on ops1 is cut off from another one (cluster size 1)."
              dashboard: "/d/freehold-monitoring"
              runbook: docs/runbooks/services.md#keycloaksplit
          - exp_labels: {severity: critical, instance: ops2}
            exp_annotations:
              summary: "Keycloak on ops2 is cut off from another one (cluster size 1)."
              dashboard: "/d/freehold-monitoring"
              runbook: docs/runbooks/services.md#keycloaksplit
  - name: "KeycloakSplit: not after a host has restarted together with its Prometheus"
    interval: 30s
    input_series:
      - series: 'vendor_cluster_size{job="keycloak", instance="ops1", node="ops1-1"}'
        values: '2 2'
      - series: 'vendor_cluster_size{job="keycloak", instance="ops1", node="ops1-2"}'
        values: '_x3 2x12'
      - series: 'vendor_cluster_size{job="keycloak", instance="ops2", node="ops2-1"}'
        values: '2 2 1 2x12'
    alert_rule_test:
      - {eval_time: 4m, alertname: KeycloakSplit, exp_alerts: []}
      - {eval_time: 5m, alertname: KeycloakSplit, exp_alerts: []}
