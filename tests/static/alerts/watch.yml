---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/watch.yml]
evaluation_interval: 15s
tests:
  - name: "DeadMansSwitch: it always fires"
    interval: 15s
    input_series: []
    alert_rule_test:
      - eval_time: 1m
        alertname: DeadMansSwitch
        exp_alerts:
          - exp_labels:
              severity: "none"
            exp_annotations:
              dashboard: "/d/freehold-monitoring"
              runbook: "docs/runbooks/monitoring.md#deadmansswitch"
              summary: "Alerting works (value: 1). The service that receives this must notify you when it stops arriving."
  - name: "DeadMansSwitch: its dashboard has a full address if Prometheus knows that of Grafana"
    interval: 15s
    external_labels: {grafana: "https://10.0.0.1/grafana"}
    input_series: []
    alert_rule_test:
      - eval_time: 1m
        alertname: DeadMansSwitch
        exp_alerts:
          - exp_labels:
              severity: "none"
            exp_annotations:
              dashboard: "https://10.0.0.1/grafana/d/freehold-monitoring"
              runbook: "docs/runbooks/monitoring.md#deadmansswitch"
              summary: "Alerting works (value: 1). The service that receives this must notify you when it stops arriving."
  - name: "PrometheusBlind: more than half of the targets are down"
    interval: 15s
    input_series:
      - {series: 'up{instance="h0", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="h1", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="h2", job="node", zone="a"}', values: '0x100'}
      - {series: 'up{instance="h3", job="node", zone="a"}', values: '0x100'}
      - {series: 'up{instance="h4", job="node", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: PrometheusBlind
        exp_alerts:
          - exp_labels:
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-monitoring"
              runbook: "docs/runbooks/monitoring.md#prometheusblind"
              summary: "Prometheus reaches 40% of its targets, or has no hosts to scrape."
  - name: "PrometheusBlind: not yet"
    interval: 15s
    input_series:
      - {series: 'up{instance="h0", job="node", zone="a"}', values: '0x100'}
      - {series: 'up{instance="h1", job="node", zone="a"}', values: '0x100'}
      - {series: 'up{instance="h2", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="h3", job="node", zone="a"}', values: '1x100'}
      - {series: 'up{instance="h4", job="node", zone="a"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: PrometheusBlind
        exp_alerts: []
  - name: "PrometheusRuleFails: every evaluation fails"
    interval: 15s
    input_series:
      - series: 'prometheus_rule_evaluation_failures_total{instance="ops1", job="prometheus", rule_group="data", zone="a"}'
        values: '0+1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: PrometheusRuleFails
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              job: "prometheus"
              rule_group: "data"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/monitoring.md#prometheusrulefails"
              summary: "ops1: Prometheus failed to evaluate rules 20 times within 5 minutes."
  - name: "PrometheusRuleFails: not yet"
    interval: 15s
    input_series:
      - series: 'prometheus_rule_evaluation_failures_total{instance="ops1", job="prometheus", rule_group="data", zone="a"}'
        values: '3x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: PrometheusRuleFails
        exp_alerts: []
  - name: "PrometheusTellsNobody: no Alertmanager is known"
    interval: 15s
    input_series:
      - {series: 'prometheus_notifications_alertmanagers_discovered{instance="ops1", job="prometheus", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: PrometheusTellsNobody
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              job: "prometheus"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/monitoring.md#prometheustellsnobody"
              summary: "ops1: Prometheus cannot deliver alerts to Alertmanager (value: 0)."
  - name: "PrometheusTellsNobody: each of two deploys reloads Prometheus, which drops an alert"
    interval: 15s
    input_series:
      - {series: 'prometheus_notifications_dropped_total{instance="ops1", job="prometheus"}', values: '0x40 1x7 2x40'}
      - {series: 'process_start_time_seconds{instance="ops1", job="prometheus"}', values: '0x90'}
    alert_rule_test:
      - {eval_time: 12m, alertname: PrometheusTellsNobody, exp_alerts: []}
      - {eval_time: 15m30s, alertname: PrometheusTellsNobody, exp_alerts: []}
  - name: "PrometheusTellsNobody: it drops the dead man's switch every minute"
    interval: 1m
    input_series:
      - {series: 'prometheus_notifications_dropped_total{instance="ops1", job="prometheus"}', values: '0+1x10'}
    alert_rule_test:
      - eval_time: 8m
        alertname: PrometheusTellsNobody
        exp_alerts:
          - exp_labels: {instance: ops1, job: prometheus, severity: critical}
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/monitoring.md#prometheustellsnobody"
              summary: "ops1: Prometheus cannot deliver alerts to Alertmanager (value: 2)."
  - name: "PrometheusTellsNobody: not yet"
    interval: 15s
    input_series:
      - {series: 'prometheus_notifications_alertmanagers_discovered{instance="ops1", job="prometheus", zone="a"}', values: '2x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: PrometheusTellsNobody
        exp_alerts: []
  - name: "AlertmanagerFailsToTell: the receiver does not answer"
    interval: 15s
    input_series:
      - series: 'alertmanager_notifications_failed_total{instance="ops1", integration="webhook", job="alertmanager", zone="a"}'
        values: '0+1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: AlertmanagerFailsToTell
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              integration: "webhook"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/monitoring.md#alertmanagerfailstotell"
              summary: "ops1: Alertmanager failed to deliver 20 notifications by webhook within 5 minutes."
  - name: "AlertmanagerFailsToTell: not yet"
    interval: 15s
    input_series:
      - series: 'alertmanager_notifications_failed_total{instance="ops1", integration="webhook", job="alertmanager", zone="a"}'
        values: '4x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: AlertmanagerFailsToTell
        exp_alerts: []
