---
# The alerts that every service with a route has.
rule_files: [../../../roles/prometheus/files/rules/services.yml]
evaluation_interval: 15s
group_eval_order: [services, services for users]
tests:
  - name: "a service fails its checks for ten minutes, which is one alert"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x7 0x39 1x40'
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1-unasked", state="UP"}'
        values: '1x88'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="2xx"}'
        values: '0+9x7 63x39 72+9x40'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0x7 9+9x39 360x40'
    alert_rule_test:
      - {eval_time: 3m45s, alertname: ServiceDown, exp_alerts: []}
      - eval_time: 4m
        alertname: ServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "The service web is down: 0 hosts pass its health check."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#servicedown
      - eval_time: 11m
        alertname: ServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "The service web is down: 0 hosts pass its health check."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#servicedown
      - {eval_time: 12m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 8m, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 13m, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 20m, alertname: ServiceErrors, exp_alerts: []}
  - name: "a published port is down"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_tcp", server="app1", state="UP"}'
        values: '1x7 0x20'
    alert_rule_test:
      - eval_time: 5m
        alertname: ServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "The service web is down: 0 hosts pass its health check."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#servicedown
  - name: "one host or one edge host fails, or the WAF"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1 0x80'
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app2", state="UP"}'
        values: '1 0x80'
      - series: 'haproxy_server_status{job="haproxy", instance="edge2", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1 0x80'
      - series: 'haproxy_server_status{job="haproxy", instance="edge2", proxy="web_2000_1", server="app2", state="UP"}'
        values: '1x81'
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="waf", server="local", state="UP"}'
        values: '1 0x80'
    alert_rule_test:
      - {eval_time: 20m, alertname: ServiceDown, exp_alerts: []}
  - name: "a first start takes nine minutes"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '0x35 1x40'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0+9x35 315x40'
    alert_rule_test:
      - {eval_time: 3m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 8m45s, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 8m45s, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 10m, alertname: ServiceErrors, exp_alerts: []}
  - name: "a service never starts"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '0x200'
    alert_rule_test:
      - eval_time: 10m
        alertname: ServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "The service web is down: 0 hosts pass its health check."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#servicedown
      - eval_time: 45m
        alertname: ServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "The service web is down: 0 hosts pass its health check."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#servicedown
  - name: "an operator has stopped a service"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x7 0x80'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0x7 9+9x80'
      - {series: 'freehold_service_stopped{instance="app1", service="web"}', values: '_x8 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 20m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 8m, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 20m, alertname: ServiceErrors, exp_alerts: []}
  - name: "a service has no replicas in the inventory"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x7 0x80'
      - {series: 'service:without_replicas{service="web"}', values: '_x8 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 20m, alertname: ServiceDown, exp_alerts: []}
  - name: "a singleton with visitors is deployed every five minutes, and is unavailable for 30 s"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x17 0 0 1x17 0 0 1x17 0 0 1x17 0 0 1x17 0 0 1x17 0 0 1x20'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="2xx"}'
        values: '0+9x140'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0x17 30 60 60x17 90 120 120x17 150 180 180x17 210 240 240x17 270 300 300x17 330 360 360x20'
    alert_rule_test:
      - {eval_time: 5m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 30m, alertname: ServiceDown, exp_alerts: []}
      - {eval_time: 6m, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 11m, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 21m, alertname: ServiceErrors, exp_alerts: []}
      - {eval_time: 31m, alertname: ServiceErrors, exp_alerts: []}
  - name: "a service crashes again and again"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="2xx"}'
        values: '0+9x44'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0+9x44'
    alert_rule_test:
      - {eval_time: 10m, alertname: ServiceDown, exp_alerts: []}
      - eval_time: 10m
        alertname: ServiceErrors
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "In the last 15 minutes, 50% of the requests to the service web got a 5xx error."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#serviceerrors
  - name: "half of the requests fail for ten minutes"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x140'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="2xx"}'
        values: '0+5x140'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0+5x40 200x100'
    alert_rule_test:
      - {eval_time: 3m, alertname: ServiceErrors, exp_alerts: []}
      - eval_time: 5m
        alertname: ServiceErrors
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "In the last 15 minutes, 50% of the requests to the service web got a 5xx error."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#serviceerrors
      - {eval_time: 27m, alertname: ServiceErrors, exp_alerts: []}
  - name: "4 % of the requests fail"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x80'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="2xx"}'
        values: '0+96x80'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0+4x80'
    alert_rule_test:
      - {eval_time: 20m, alertname: ServiceErrors, exp_alerts: []}
  - name: "a request every ten minutes, and all fail"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x240'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0x39 1x39 2x39 3x39 4x39 5x39'
    alert_rule_test:
      - {eval_time: 32m, alertname: ServiceErrors, exp_alerts: []}
      - eval_time: 52m
        alertname: ServiceErrors
        exp_alerts:
          - exp_labels: {severity: critical, service: web}
            exp_annotations:
              summary: "In the last 15 minutes, 100% of the requests to the service web got a 5xx error."
              dashboard: /d/freehold-service?var-service=web
              runbook: docs/runbooks/services.md#serviceerrors
  - name: "one of a hundred requests fails, every ten minutes"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{job="haproxy", instance="edge1", proxy="web_2000_1", server="app1", state="UP"}'
        values: '1x240'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="2xx"}'
        values: '0+2.5x240'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", instance="edge1", proxy="web_2000_1", code="5xx"}'
        values: '0x39 1x39 2x39 3x39 4x39 5x39'
    alert_rule_test:
      - {eval_time: 52m, alertname: ServiceErrors, exp_alerts: []}
