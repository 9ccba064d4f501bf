---
# Tests over days, with steps of half an hour.
rule_files: [../../../roles/prometheus/files/rules/hosts.yml]
evaluation_interval: 30m
tests:
  - name: "HostSecurityUpdatesWait: after eight days, and not for other updates"
    interval: 30m
    input_series:
      - {series: 'host_updates_pending{instance="node1", kind="security", zone="a"}', values: '3x400'}
      - {series: 'host_updates_pending{instance="node2", kind="security", zone="b"}', values: '3x300 0 3x100'}
      - {series: 'host_updates_pending{instance="node2", kind="other", zone="b"}', values: '20x400'}
    alert_rule_test:
      - {eval_time: 7d, alertname: HostSecurityUpdatesWait, exp_alerts: []}
      - eval_time: 8d1h
        alertname: HostSecurityUpdatesWait
        exp_alerts:
          - exp_labels: {instance: node1, severity: warning, zone: a}
            exp_annotations:
              dashboard: /d/freehold-hosts?var-host=node1
              runbook: docs/runbooks/hosts.md#hostsecurityupdateswait
              summary: "node1 has lacked security updates for eight days (packages: 3)."

  - name: "HostRestartWaits: after eight days, also if a scrape was missed"
    interval: 30m
    input_series:
      - {series: 'host_restart_needed{instance="node1", zone="a"}', values: '1x100 _ 1x300'}
      - {series: 'host_restart_needed{instance="node2", zone="b"}', values: '1x300 0x100'}
    alert_rule_test:
      - {eval_time: 7d, alertname: HostRestartWaits, exp_alerts: []}
      - eval_time: 8d1h
        alertname: HostRestartWaits
        exp_alerts:
          - exp_labels: {instance: node1, severity: warning, zone: a}
            exp_annotations:
              dashboard: /d/freehold-hosts?var-host=node1
              runbook: docs/runbooks/hosts.md#hostrestartwaits
              summary: >-
                node1 has been running a kernel or programs for eight days that an update has replaced
                (host_restart_needed is 1).
