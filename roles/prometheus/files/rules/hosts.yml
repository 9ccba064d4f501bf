---
groups:
  - name: hosts
    rules:
      - record: instance:filesystem_used:ratio
        expr: 1 - node_filesystem_avail_bytes / node_filesystem_size_bytes
      - record: instance:memory_used:ratio
        expr: host_memory_bytes / host_memory_limit_bytes
      - record: instance:filesystem_avail_in_4h:bytes
        expr: max by (instance, zone, mountpoint) (predict_linear(node_filesystem_avail_bytes[30m], 4 * 3600))
      - record: instance:filesystem_avail_in_3d:bytes
        expr: max by (instance, zone, mountpoint) (predict_linear(node_filesystem_avail_bytes[6h], 3 * 86400))
      # Memory use rises and falls with garbage collection and with the time of day, so its forecast looks further back
      # than that of a disk.
      - record: instance:memory_avail_in_4h:bytes
        expr: >-
          max by (instance, zone) (host_memory_limit_bytes)
          - max by (instance, zone) (predict_linear(host_memory_bytes[1h], 4 * 3600))
      - record: instance:memory_avail_in_3d:bytes
        expr: >-
          max by (instance, zone) (host_memory_limit_bytes)
          - max by (instance, zone) (predict_linear(host_memory_bytes[1d], 3 * 86400))
      - record: instance:cpu_used:ratio
        expr: >-
          sum by (instance, zone) (rate(host_cpu_seconds_total[2m])) / max by (instance, zone) (host_cpus)
      - record: unit:cpu:rate2m
        expr: sum by (instance, zone, unit) (rate(unit_cpu_seconds_total[2m]))

      - alert: HostDown
        expr: max by (instance, zone) (up) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} (zone {{ $labels.zone }}) is down: nothing on it answers Prometheus
            (up is {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostdown
      - alert: TargetDown
        expr: up == 0 unless on (service) freehold_service_stopped
        # Longer than HostDown, which silences this alert: when a host dies, Prometheus notices one target before the
        # others.
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }}{{ with $labels.service }} {{ . }}{{ end }} on {{ $labels.instance }} does not answer
            Prometheus (up is {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#targetdown
      # Services have alerts of their own. A timer's unit does not count as failed during its next try.
      - alert: UnitDown
        expr: max by (instance, zone, unit) (max_over_time(unit_down{unit!~"svc-.*"}[3m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.unit }} has failed or is stopped (unit_down is {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#unitdown
      # The metric looks back 15 minutes, so this takes at least three crashes.
      - alert: UnitKeepsCrashing
        expr: max by (instance, zone, unit) (unit_recent_restarts)
        for: 40m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.unit }} keeps crashing (restarts in 15 minutes: {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#unitkeepscrashing
      - alert: HostDiskFull
        expr: max by (instance, zone, mountpoint) (instance:filesystem_used:ratio) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.mountpoint }} is {{ $value | humanizePercentage }} full."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-capacity?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostdiskfull
      - alert: HostDiskNearlyFull
        expr: max by (instance, zone, mountpoint) (instance:filesystem_used:ratio) > 0.9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.mountpoint }} is {{ $value | humanizePercentage }} full."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-capacity?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostdisknearlyfull
      # A start, an upgrade or a deploy takes space and memory once. A forecast takes that for a trend for as long as it
      # looks back, so each of the four alerts on forecasts waits longer than that.
      - alert: HostDiskFillsSoon
        expr: >-
          instance:filesystem_avail_in_4h:bytes < 0
          and max by (instance, zone, mountpoint) (instance:filesystem_used:ratio) > 0.5
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }}: {{ $labels.mountpoint }} will be full within 4 hours
            (forecast: {{ $value | humanize1024 }}B free).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-capacity?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostdiskfillssoon
      - alert: HostDiskFillsInDays
        expr: >-
          instance:filesystem_avail_in_3d:bytes < 0
          and max by (instance, zone, mountpoint) (instance:filesystem_used:ratio) > 0.5
        for: 8h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: {{ $labels.mountpoint }} will be full within 3 days
            (forecast: {{ $value | humanize1024 }}B free).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-capacity?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostdiskfillsindays
      - alert: HostMemoryFull
        expr: max by (instance, zone) (instance:memory_used:ratio) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the memory is in use."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostmemoryfull
      - alert: HostMemoryFillsSoon
        expr: >-
          instance:memory_avail_in_4h:bytes < 0
          and max by (instance, zone) (instance:memory_used:ratio) > 0.5
        for: 2h
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }}: the memory will be full within 4 hours
            (forecast: {{ $value | humanize1024 }}B free).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-capacity?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostmemoryfillssoon
      - alert: HostMemoryFillsInDays
        expr: >-
          instance:memory_avail_in_3d:bytes < 0
          and max by (instance, zone) (instance:memory_used:ratio) > 0.5
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: the memory will be full within 3 days (forecast: {{ $value | humanize1024 }}B free).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-capacity?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostmemoryfillsindays
      - alert: HostCpuBusy
        expr: instance:cpu_used:ratio > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the CPUs are {{ $value | humanizePercentage }} busy."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostcpubusy
      - alert: HostFiguresOld
        expr: time() - max by (instance, zone) (node_textfile_mtime_seconds{file=~".*/host.prom"}) > 120
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the CPU and memory metrics are {{ $value | humanizeDuration }} old."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostfiguresold
      # Hosts that cannot set their clock have neither of these metrics.
      - alert: HostClockOff
        expr: abs(max by (instance, zone) (host_clock_offset_seconds)) > 0.05
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the clock is off by {{ $value | humanizeDuration }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostclockoff
      - alert: HostClockUnsynchronised
        expr: max by (instance, zone) (host_clock_synchronised) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the clock follows no time server (host_clock_synchronised is {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostclockunsynchronised
      # host-certificates.timer checks every ten minutes, and site.yml reloads services only at the end of each play.
      - alert: CertificateNotReloaded
        expr: >-
          (max by (instance, zone, certificate, port) (host_certificate_served_not_after_timestamp_seconds)
          != on (instance, certificate) group_left ()
          max by (instance, certificate) (host_certificate_not_after_timestamp_seconds)) - time()
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: port {{ $labels.port }} still uses an old certificate ({{ $labels.certificate }}).
            It expires in {{ $value | humanizeDuration }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/certificates.md#certificatenotreloaded

      # A weekly maintenance window keeps these two quiet.
      - alert: HostSecurityUpdatesWait
        expr: max by (instance, zone) (last_over_time(host_updates_pending{kind="security"}[1h])) > 0
        for: 8d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lacked security updates for eight days (packages: {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostsecurityupdateswait
      - alert: HostRestartWaits
        expr: max by (instance, zone) (last_over_time(host_restart_needed[1h])) > 0
        for: 8d
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} has been running a kernel or programs for eight days that an update has replaced
            (host_restart_needed is {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/hosts.md#hostrestartwaits
