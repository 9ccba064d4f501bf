---
groups:
  - name: watch
    rules:
      - alert: DeadMansSwitch
        expr: vector(1)
        labels: {severity: none}
        annotations:
          summary: >-
            Alerting works (value: {{ $value }}).
            The service that receives this must notify you when it stops arriving.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring"
          runbook: docs/runbooks/monitoring.md#deadmansswitch
      - alert: PrometheusBlind
        expr: absent(up{job="node"}) or avg(up) < 0.5
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Prometheus reaches {{ $value | humanizePercentage }} of its targets, or has no hosts to scrape."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring"
          runbook: docs/runbooks/monitoring.md#prometheusblind
      - alert: PrometheusRuleFails
        expr: increase(prometheus_rule_evaluation_failures_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: Prometheus failed to evaluate rules {{ $value | humanize }} times within 5 minutes.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/monitoring.md#prometheusrulefails
      # For five seconds after a start or a reload, Prometheus knows no Alertmanager and drops alerts. It sends them
      # again a minute later, so only repeated drops are a fault.
      - alert: PrometheusTellsNobody
        expr: >-
          prometheus_notifications_alertmanagers_discovered == 0
          or increase(prometheus_notifications_dropped_total[2m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: Prometheus cannot deliver alerts to Alertmanager (value: {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/monitoring.md#prometheustellsnobody
      - alert: AlertmanagerFailsToTell
        expr: sum by (instance, zone, integration) (increase(alertmanager_notifications_failed_total[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }}: Alertmanager failed to deliver {{ $value | humanize }} notifications by
            {{ $labels.integration }} within 5 minutes.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/monitoring.md#alertmanagerfailstotell
