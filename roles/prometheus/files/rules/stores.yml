---
groups:
  - name: stores
    rules:
      - alert: JaegerDown
        expr: sum(up{job="jaeger"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} Jaeger servers answer. Traces are lost, and nothing else is affected."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring"
          runbook: docs/runbooks/logs.md#jaegerdown
      - alert: JaegerLosesSpans
        expr: >-
          sum by (instance, zone)
          (increase({__name__=~"otelcol_(exporter_send_failed|receiver_refused)_spans_total", job="jaeger"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: Jaeger refused or failed to store {{ $value | humanize }} spans within 5 minutes.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#jaegerlosesspans
      - alert: VictoriaLogsDown
        expr: sum(up{job="victorialogs"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} VictoriaLogs servers answer. Log lines wait on the disks of their hosts."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring"
          runbook: docs/runbooks/logs.md#victorialogsdown
      - alert: VictoriaLogsReadOnly
        expr: >-
          min by (instance, zone) (vl_free_disk_space_bytes) and max by (instance, zone) (vl_storage_is_read_only) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: VictoriaLogs accepts no log lines, because only {{ $value | humanize1024 }}B of disk
            space are free.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#victorialogsreadonly
      - alert: VictoriaLogsDropsLines
        expr: >-
          sum by (instance, zone, reason) (
          increase(vl_rows_dropped_total[5m])
          or label_replace(increase(vl_too_long_lines_skipped_total[5m]), "reason", "too_long", "", "")
          or label_replace(
          increase(vl_http_errors_total{path="/insert/jsonline"}[5m]), "reason", "invalid", "", "")) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: VictoriaLogs dropped {{ $value | humanize }} log lines within 5 minutes
            ({{ $labels.reason }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#victorialogsdropslines
      - alert: VictoriaLogsReceivesNothing
        expr: >-
          (max by (instance, zone) (up{job="victorialogs"}) == 1) - 1
          unless sum by (instance, zone) (increase(vl_rows_ingested_total[10m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: VictoriaLogs received {{ $value }} log lines within 10 minutes."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-monitoring?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#victorialogsreceivesnothing
      - alert: HostLogsLost
        expr: sum by (instance, zone) (increase(syslogng_output_events_total{result="dropped"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: syslog-ng dropped {{ $value | humanize }} log lines within 5 minutes."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#hostlogslost
      - alert: HostLogsWait
        expr: >-
          max by (instance, zone) (syslogng_disk_queue_disk_usage_bytes / syslogng_disk_queue_capacity_bytes) > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}: the disk buffer for log lines that wait for VictoriaLogs is
            {{ $value | humanizePercentage }} full.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#hostlogswait
      - alert: HostLogsSilent
        expr: >-
          time() - max by (instance, zone) (node_textfile_mtime_seconds{file=~".*/syslog-ng.prom"}) > 300
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: syslog-ng has reported no metrics for {{ $value | humanizeDuration }}."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-hosts?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/logs.md#hostlogssilent
