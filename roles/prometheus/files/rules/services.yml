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
          runbook: docs/runbooks/OpenBaoDown.md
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
          runbook: docs/runbooks/KeycloakSplit.md
