---
# Whether services have the replicas, and tiers the hosts, that their policies need. scaling.yml calculates the numbers.
groups:
  - name: elasticity
    rules:
      - alert: AutoscalerMissing
        expr: count(up{job="autoscaler"}) unless on () max(freehold_autoscaler_active) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            None of the {{ $value }} autoscalers is active.
            Services keep their number of replicas, whatever the load.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/autoscaler.md#autoscalermissing
      - alert: AutoscalerFails
        expr: sum by (instance, zone, kind) (increase(freehold_autoscaler_failures_total[5m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The autoscaler on {{ $labels.instance }} failed {{ $value | humanize }} times within 5 minutes.
            Kind of failure: {{ $labels.kind }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/autoscaler.md#autoscalerfails
      - alert: ReplicasMissing
        expr: >-
          max by (service) (freehold_replicas_recorded or freehold_singleton) - on (service)
          (sum by (service) (freehold_replicas_ready) or 0 * max by (service) (freehold_replicas_recorded)) > 0
          unless on (service) freehold_service_stopped
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Missing replicas of the service {{ $labels.service }}: {{ $value }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/services.md#replicasmissing
      - alert: ScheduleFails
        expr: count by (service, schedule) (freehold_schedule_failed == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            The last run of the schedule {{ $labels.schedule }} of {{ $labels.service }} failed (hosts that report it:
            {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-service"
          runbook: docs/runbooks/services.md#schedulefails
      - alert: TaskTakesNoMessages
        expr: sum by (service, queue) (freehold_task_consuming) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} hosts read the queue {{ $labels.queue }} of the task {{ $labels.service }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-rabbitmq"
          runbook: docs/runbooks/services.md#tasktakesnomessages
      - alert: ReplicasAtMost
        expr: max by (service) (freehold:replicas_desired) > on (service) max by (service) (freehold_replicas_most)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} needs {{ $value }} replicas, more than its policy allows."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/services.md#replicasatmost
      # Adding a host takes a minute or two.
      - alert: HostsMissing
        expr: >-
          max by (tier) (freehold_hosts_recorded) - on (tier)
          (max by (tier) (freehold:hosts_present) or 0 * max by (tier) (freehold_hosts_recorded)) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Missing hosts in the tier {{ $labels.tier }}: {{ $value }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/autoscaler.md#hostsmissing
      # Hosts are removed one at a time, every few minutes. When a dead host returns, there is one more for a while.
      - alert: HostsLeft
        expr: max by (tier) (freehold:hosts_present) - on (tier) max by (tier) (freehold_hosts_recorded) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Hosts that the tier {{ $labels.tier }} no longer needs: {{ $value }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/autoscaler.md#hostsleft
      - alert: HostsAtMost
        expr: max by (tier) (freehold:hosts_desired) > on (tier) max by (tier) (freehold_hosts_most)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The tier {{ $labels.tier }} needs {{ $value }} hosts, more than its policy allows."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-autoscaling"
          runbook: docs/runbooks/autoscaler.md#hostsatmost
