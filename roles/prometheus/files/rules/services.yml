---
# Metrics of services for the dashboards, calculated once here and not in each panel. A backend at the edge is named by
# service, timeout and retries (shop_2000_1), a backend of a host proxy by service alone (service-shop).
groups:
  - name: services
    rules:
      - record: service:responses:rate1m
        expr: >-
          sum by (service, code) (label_replace(
          rate(haproxy_backend_http_responses_total{job="haproxy", proxy=~".+_([0-9]+_[0-9]+.*|uploads)"}[1m]),
          "service", "$1", "proxy", "([^_]+)_.+"))
      # Without uploads, which take as long as their senders.
      - record: service:request_seconds:mean
        expr: >-
          max by (service, instance, zone) (label_replace(
          haproxy_backend_total_time_average_seconds{job="haproxy", proxy=~".+_[0-9]+_[0-9]+.*", proxy!~".+_long"},
          "service", "$1", "proxy", "([^_]+)_.+"))
      # The container of a replica is a systemd unit of its host. So is Keycloak, which a role runs as a service.
      - record: service:cpu:rate2m
        expr: >-
          sum by (service, instance, zone, unit) (label_replace(label_replace(
          unit:cpu:rate2m{unit=~"svc-.+@[1-9].service|keycloak.service"},
          "service", "$1", "unit", "svc-(.+)@.+"), "service", "identity", "unit", "keycloak.service"))
      - record: service:memory:bytes
        expr: >-
          sum by (service, instance, zone, unit) (label_replace(label_replace(
          unit_memory_bytes{unit=~"svc-.+@[1-9].service|keycloak.service"},
          "service", "$1", "unit", "svc-(.+)@.+"), "service", "identity", "unit", "keycloak.service"))
      - record: service:replicas_up:count
        expr: >-
          sum by (service, instance, zone) (label_replace(
          haproxy_server_status{job="host_proxy", proxy=~"service-[^.]+", state="UP"},
          "service", "$1", "proxy", "service-(.+)"))
      # A host proxy has servers for more replicas than exist, so their number says nothing. The desired number is that
      # of the replicas that Prometheus scrapes, or one if a role runs the service. For other services it is unknown.
      - record: service:replicas_desired:count
        expr: >-
          count by (service, instance, zone) (up{job="services"})
          or count by (service, instance, zone) (label_replace(
          haproxy_server_status{job="host_proxy", proxy=~"service-.+", server="local", state="UP"},
          "service", "$1", "proxy", "service-(.+)"))
      - alert: OpenBaoDown
        expr: service:replicas_up:count{service="platform_encryption"} == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "OpenBao on {{ $labels.instance }} does not answer ({{ $value }} servers there are ready)."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-service"
          runbook: docs/runbooks/services.md#openbaodown
      # Each start of Keycloak has a new series. A restarted Prometheus would count the old one for five minutes.
      - alert: KeycloakSplit
        expr: >-
          max by (instance, zone) (last_over_time(vendor_cluster_size{job="keycloak"}[1m]))
          < scalar(count(count by (instance) (last_over_time(vendor_cluster_size{job="keycloak"}[1m]))))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Keycloak on {{ $labels.instance }} is cut off from another one (cluster size {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring"
          runbook: docs/runbooks/services.md#keycloaksplit

  # ServiceErrors counts evaluations, four a minute.
  - name: services for users
    interval: 15s
    rules:
      # The edge host that sees the most counts. The servers of a service's backends share their checks.
      - record: service:hosts_up:count
        expr: >-
          max by (service) (label_replace(sum by (instance, proxy) (
          haproxy_server_status{job="haproxy", state="UP", proxy=~"[^_]+_([0-9].+|tcp)", server!~".+-unasked"}),
          "service", "$1", "proxy", "([^_]+)_.+"))
      # Only of services that should run. scaling.yml names those with `replicas: 0`.
      - record: service:hosts_serving:count
        expr: service:hosts_up:count unless on (service) (freehold_service_stopped or service:without_replicas)
      # Exists only while it is too high, and not after two minutes without a host: ServiceDown reports that.
      - record: service:failing:ratio1m
        expr: >-
          service:responses:rate1m{code="5xx"} / ignoring (code) sum by (service) (service:responses:rate1m) > 0.05
          and service:hosts_serving:count and max_over_time(service:hosts_serving:count[2m]) > 0
      # Without the gaps in which a singleton is replaced.
      - record: service:failing_while_up:ratio1m
        expr: service:failing:ratio1m and min_over_time(service:hosts_serving:count[2m]) > 0

      # The deploy of a singleton leaves a shorter gap. A new service gets ten minutes for its first start.
      - alert: ServiceDown
        expr: >-
          service:hosts_serving:count == 0
          and (max_over_time(service:hosts_serving:count[15m]) > 0
          or last_over_time(service:hosts_serving:count[1h] offset 8m))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The service {{ $labels.service }} is down: {{ $value }} hosts pass its health check."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-service?var-service={{ $labels.service }}"
          runbook: docs/runbooks/services.md#servicedown
      # A burst of errors is too short, however many they are. A single error lasts for three or four evaluations, so
      # with few requests it takes four or five in an hour.
      - alert: ServiceErrors
        expr: >-
          sum_over_time(service:responses:rate1m{code="5xx"}[15m])
          / ignoring (code) sum by (service) (sum_over_time(service:responses:rate1m[15m])) > 0
          and service:hosts_serving:count
          and (count_over_time(service:failing:ratio1m[10m]) >= 20
          or count_over_time(service:failing_while_up:ratio1m[1h]) >= 15
          and sum_over_time(service:responses:rate1m{code="5xx"}[1h])
          / ignoring (code) sum by (service) (sum_over_time(service:responses:rate1m[1h])) > 0.05)
        labels: {severity: critical}
        annotations:
          summary: >-
            In the last 15 minutes, {{ $value | humanizePercentage }} of the requests to the service
            {{ $labels.service }} got a 5xx error.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-service?var-service={{ $labels.service }}"
          runbook: docs/runbooks/services.md#serviceerrors
