---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/elasticity.yml]
evaluation_interval: 15s
tests:
  - name: "AutoscalerMissing: both run and none is active"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="autoscaler", zone="a"}', values: '1x20'}
      - {series: 'up{instance="ops2", job="autoscaler", zone="b"}', values: '1x20'}
      - {series: 'freehold_autoscaler_active{instance="ops1", job="autoscaler", zone="a"}', values: '0x20'}
      - {series: 'freehold_autoscaler_active{instance="ops2", job="autoscaler", zone="b"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 2m
        alertname: AutoscalerMissing
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#autoscalermissing"
              summary: "None of the 2 autoscalers is active. Services keep their number of replicas, whatever the load."
  - name: "AutoscalerMissing: the active one has failed and the other does not take over"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="autoscaler", zone="a"}', values: '1x4 0x20'}
      - {series: 'up{instance="ops2", job="autoscaler", zone="b"}', values: '1x24'}
      - {series: 'freehold_autoscaler_active{instance="ops1", job="autoscaler", zone="a"}', values: '1x4 stale'}
      - {series: 'freehold_autoscaler_active{instance="ops2", job="autoscaler", zone="b"}', values: '0x24'}
    alert_rule_test:
      - {eval_time: 2m, alertname: AutoscalerMissing, exp_alerts: []}
      - eval_time: 3m
        alertname: AutoscalerMissing
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#autoscalermissing"
              summary: "None of the 2 autoscalers is active. Services keep their number of replicas, whatever the load."
  - name: "AutoscalerMissing: the other one takes over"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="autoscaler", zone="a"}', values: '1x4 0x20'}
      - {series: 'up{instance="ops2", job="autoscaler", zone="b"}', values: '1x24'}
      - {series: 'freehold_autoscaler_active{instance="ops1", job="autoscaler", zone="a"}', values: '1x4 stale'}
      - {series: 'freehold_autoscaler_active{instance="ops2", job="autoscaler", zone="b"}', values: '0x6 1x20'}
    alert_rule_test:
      - {eval_time: 2m, alertname: AutoscalerMissing, exp_alerts: []}
      - {eval_time: 5m, alertname: AutoscalerMissing, exp_alerts: []}
  - name: "AutoscalerMissing: no service has a policy, so there are no autoscalers"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="prometheus", zone="a"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 5m, alertname: AutoscalerMissing, exp_alerts: []}
  - name: "AutoscalerFails: every other round fails for more than five minutes"
    interval: 15s
    input_series:
      - {series: 'freehold_autoscaler_failures_total{instance="ops1", job="autoscaler", kind="prometheus", zone="a"}', values: '0+4x60'}
      - {series: 'freehold_autoscaler_failures_total{instance="ops1", job="autoscaler", kind="etcd", zone="a"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: AutoscalerFails, exp_alerts: []}
      - eval_time: 12m
        alertname: AutoscalerFails
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              kind: "prometheus"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#autoscalerfails"
              summary: "The autoscaler on ops1 failed 80 times within 5 minutes. Kind of failure: prometheus."
  - name: "AutoscalerFails: a short time without etcd, as during an election"
    interval: 15s
    input_series:
      - {series: 'freehold_autoscaler_failures_total{instance="ops1", job="autoscaler", kind="etcd", zone="a"}', values: '0x8 5x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: AutoscalerFails, exp_alerts: []}
      - {eval_time: 12m, alertname: AutoscalerFails, exp_alerts: []}
  - name: "ReplicasMissing: a host has failed and reports no metrics"
    interval: 15s
    input_series:
      - {series: 'freehold_replicas_recorded{instance="ops1", job="autoscaler", service="orders-api", zone="a"}', values: '3x40'}
      - {series: 'freehold_replicas_recorded{instance="ops2", job="autoscaler", service="orders-api", zone="b"}', values: '3x40'}
      - {series: 'freehold_replicas_ready{instance="app1", job="replicas", service="orders-api", zone="a"}', values: '2x4 stale'}
      - {series: 'freehold_replicas_ready{instance="app2", job="replicas", service="orders-api", zone="b"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ReplicasMissing, exp_alerts: []}
      - eval_time: 5m
        alertname: ReplicasMissing
        exp_alerts:
          - exp_labels:
              service: "orders-api"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/services.md#replicasmissing"
              summary: "Missing replicas of the service orders-api: 2."
  - name: "ReplicasMissing: one singleton runs on a host, and another on none"
    interval: 15s
    input_series:
      - {series: 'freehold_singleton{instance="app1", job="replicas", service="beat", zone="a"}', values: '1x40'}
      - {series: 'freehold_singleton{instance="app1", job="replicas", service="web", zone="a"}', values: '1x40'}
      - {series: 'freehold_singleton{instance="app2", job="replicas", service="web", zone="b"}', values: '1x40'}
      - {series: 'freehold_replicas_ready{instance="app1", job="replicas", service="beat", zone="a"}', values: '0x40'}
      - {series: 'freehold_replicas_ready{instance="app1", job="replicas", service="web", zone="a"}', values: '0x40'}
      - {series: 'freehold_replicas_ready{instance="app2", job="replicas", service="web", zone="b"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: ReplicasMissing
        exp_alerts:
          - exp_labels:
              service: "beat"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/services.md#replicasmissing"
              summary: "Missing replicas of the service beat: 1."
  - name: "ReplicasMissing: new replicas become ready, surplus ones are removed"
    interval: 15s
    input_series:
      - {series: 'freehold_replicas_recorded{instance="ops1", job="autoscaler", service="orders-api", zone="a"}', values: '2x8 4x20 3x20'}
      - {series: 'freehold_replicas_ready{instance="app1", job="replicas", service="orders-api", zone="a"}', values: '1x10 2x40'}
      - {series: 'freehold_replicas_ready{instance="app2", job="replicas", service="orders-api", zone="b"}', values: '1x12 2x40'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ReplicasMissing, exp_alerts: []}
      - {eval_time: 6m, alertname: ReplicasMissing, exp_alerts: []}
      - {eval_time: 11m, alertname: ReplicasMissing, exp_alerts: []}
  - name: "ReplicasAtMost: more are needed than allowed, for 15 minutes"
    interval: 15s
    input_series:
      - {series: 'freehold:replicas_desired{service="orders-api"}', values: '8x100'}
      - {series: 'freehold:replicas_desired{service="shop"}', values: '4x100'}
      - {series: 'freehold_replicas_most{instance="ops1", job="autoscaler", service="orders-api", zone="a"}', values: '6x100'}
      - {series: 'freehold_replicas_most{instance="ops2", job="autoscaler", service="orders-api", zone="b"}', values: '6x100'}
      - {series: 'freehold_replicas_most{instance="ops1", job="autoscaler", service="shop", zone="a"}', values: '4x100'}
    alert_rule_test:
      - {eval_time: 14m, alertname: ReplicasAtMost, exp_alerts: []}
      - eval_time: 16m
        alertname: ReplicasAtMost
        exp_alerts:
          - exp_labels:
              service: "orders-api"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/services.md#replicasatmost"
              summary: "orders-api needs 8 replicas, more than its policy allows."
  - name: "ReplicasAtMost: as many as allowed, and a short peak above"
    interval: 15s
    input_series:
      - {series: 'freehold:replicas_desired{service="orders-api"}', values: '6x20 8x20 6x60'}
      - {series: 'freehold_replicas_most{instance="ops1", job="autoscaler", service="orders-api", zone="a"}', values: '6x100'}
    alert_rule_test:
      - {eval_time: 9m, alertname: ReplicasAtMost, exp_alerts: []}
      - {eval_time: 22m, alertname: ReplicasAtMost, exp_alerts: []}
  - name: "HostsMissing: one more is needed, and none is added"
    interval: 15s
    input_series:
      - {series: 'freehold_hosts_recorded{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '3x60'}
      - {series: 'freehold_hosts_recorded{instance="ops2", job="autoscaler", tier="app", zone="b"}', values: '3x60'}
      - {series: 'freehold:hosts_present{tier="app"}', values: '2x60'}
    alert_rule_test:
      - {eval_time: 9m, alertname: HostsMissing, exp_alerts: []}
      - eval_time: 11m
        alertname: HostsMissing
        exp_alerts:
          - exp_labels:
              tier: "app"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#hostsmissing"
              summary: "Missing hosts in the tier app: 1."
  - name: "HostsMissing: all hosts are down"
    interval: 15s
    input_series:
      - {series: 'freehold_hosts_recorded{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '3x60'}
      - {series: 'freehold:hosts_present{tier="app"}', values: '3x2 stale'}
    alert_rule_test:
      - eval_time: 13m
        alertname: HostsMissing
        exp_alerts:
          - exp_labels:
              tier: "app"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#hostsmissing"
              summary: "Missing hosts in the tier app: 3."
  - name: "HostsMissing: one is added, and later there is one more than needed"
    interval: 15s
    input_series:
      - {series: 'freehold_hosts_recorded{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '3x20 2x80'}
      - {series: 'freehold:hosts_present{tier="app"}', values: '2x10 3x90'}
    alert_rule_test:
      - {eval_time: 12m, alertname: HostsMissing, exp_alerts: []}
      - {eval_time: 24m, alertname: HostsMissing, exp_alerts: []}
  - name: "HostsLeft: one is no longer needed and stays"
    interval: 15s
    input_series:
      - {series: 'freehold_hosts_recorded{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '3x20 2x160'}
      - {series: 'freehold_hosts_recorded{instance="ops2", job="autoscaler", tier="app", zone="b"}', values: '3x20 2x160'}
      - {series: 'freehold:hosts_present{tier="app"}', values: '3x180'}
    alert_rule_test:
      - {eval_time: 34m, alertname: HostsLeft, exp_alerts: []}
      - eval_time: 37m
        alertname: HostsLeft
        exp_alerts:
          - exp_labels:
              tier: "app"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#hostsleft"
              summary: "Hosts that the tier app no longer needs: 1."
  - name: "HostsLeft: one is removed after some minutes"
    interval: 15s
    input_series:
      - {series: 'freehold_hosts_recorded{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '3x20 2x160'}
      - {series: 'freehold:hosts_present{tier="app"}', values: '3x60 2x120'}
    alert_rule_test:
      - {eval_time: 37m, alertname: HostsLeft, exp_alerts: []}
  - name: "HostsAtMost: more are needed than allowed, for 15 minutes"
    interval: 15s
    input_series:
      - {series: 'freehold:hosts_desired{tier="app"}', values: '5x100'}
      - {series: 'freehold_hosts_most{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '4x100'}
      - {series: 'freehold_hosts_most{instance="ops2", job="autoscaler", tier="app", zone="b"}', values: '4x100'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HostsAtMost, exp_alerts: []}
      - eval_time: 16m
        alertname: HostsAtMost
        exp_alerts:
          - exp_labels:
              tier: "app"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-autoscaling"
              runbook: "docs/runbooks/autoscaler.md#hostsatmost"
              summary: "The tier app needs 5 hosts, more than its policy allows."
  - name: "HostsAtMost: as many as allowed, and a short peak above"
    interval: 15s
    input_series:
      - {series: 'freehold:hosts_desired{tier="app"}', values: '4x20 5x20 4x60'}
      - {series: 'freehold_hosts_most{instance="ops1", job="autoscaler", tier="app", zone="a"}', values: '4x100'}
    alert_rule_test:
      - {eval_time: 9m, alertname: HostsAtMost, exp_alerts: []}
      - {eval_time: 22m, alertname: HostsAtMost, exp_alerts: []}

  - name: "ScheduleFails: once for all hosts, until a run works"
    interval: 1m
    input_series:
      - {series: 'freehold_schedule_failed{instance="a", service="shop", schedule="report"}', values: '0 1x4 0x3'}
      - {series: 'freehold_schedule_failed{instance="b", service="shop", schedule="report"}', values: '0 1x4 0x3'}
      - {series: 'freehold_schedule_failed{instance="a", service="shop", schedule="other"}', values: '0x9'}
    alert_rule_test:
      - eval_time: 3m
        alertname: ScheduleFails
        exp_alerts:
          - exp_labels: {service: shop, schedule: report, severity: warning}
            exp_annotations:
              dashboard: /d/freehold-service
              runbook: docs/runbooks/services.md#schedulefails
              summary: "The last run of the schedule report of shop failed (hosts that report it: 2)."
      - {eval_time: 8m, alertname: ScheduleFails, exp_alerts: []}
  - name: "TaskTakesNoMessages: one host is enough"
    interval: 1m
    input_series:
      - {series: 'freehold_task_consuming{instance="a", service="thumbs", queue="up"}', values: '0x15'}
      - {series: 'freehold_task_consuming{instance="b", service="thumbs", queue="up"}', values: '1x7 0x7'}
    alert_rule_test:
      - {eval_time: 7m, alertname: TaskTakesNoMessages, exp_alerts: []}
      - eval_time: 14m
        alertname: TaskTakesNoMessages
        exp_alerts:
          - exp_labels: {service: thumbs, queue: up, severity: warning}
            exp_annotations:
              dashboard: /d/freehold-rabbitmq
              runbook: docs/runbooks/services.md#tasktakesnomessages
              summary: "0 hosts read the queue up of the task thumbs."
