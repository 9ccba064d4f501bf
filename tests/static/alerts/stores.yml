---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/stores.yml]
evaluation_interval: 15s
tests:
  - name: "JaegerDown: no server answers"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="jaeger", zone="a"}', values: '1x4 0x100'}
      - {series: 'up{instance="ops2", job="jaeger", zone="b"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: JaegerDown
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-monitoring"
              runbook: "docs/runbooks/logs.md#jaegerdown"
              summary: "0 Jaeger servers answer. Traces are lost, and nothing else is affected."
  - name: "JaegerDown: the other server answers"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="jaeger", zone="a"}', values: '0x100'}
      - {series: 'up{instance="ops2", job="jaeger", zone="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: JaegerDown
        exp_alerts: []
  - name: "JaegerDown: a restart"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="jaeger", zone="a"}', values: '1x4 0x2 1x100'}
    alert_rule_test:
      - eval_time: 1m45s
        alertname: JaegerDown
        exp_alerts: []
  - name: "JaegerLosesSpans: memory or disk is full"
    interval: 15s
    input_series:
      - series: 'otelcol_receiver_refused_spans_total{instance="ops1", job="jaeger", receiver="otlp", transport="http", zone="a"}'
        values: '0+3x100'
      - series: 'otelcol_exporter_send_failed_spans_total{exporter="jaeger_storage_exporter", instance="ops1", job="jaeger", zone="a"}'
        values: '0+2x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: JaegerLosesSpans
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              zone: "a"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/logs.md#jaegerlosesspans"
              summary: "ops1: Jaeger refused or failed to store 100 spans within 5 minutes."
  - name: "JaegerLosesSpans: all spans are stored"
    interval: 15s
    input_series:
      - series: 'otelcol_receiver_accepted_spans_total{instance="ops1", job="jaeger", receiver="otlp", transport="http", zone="a"}'
        values: '0+100x100'
      - series: 'otelcol_receiver_refused_spans_total{instance="ops1", job="jaeger", receiver="otlp", transport="http", zone="a"}'
        values: '7x100'
      - series: 'otelcol_exporter_send_failed_spans_total{exporter="jaeger_storage_exporter", instance="ops1", job="jaeger", zone="a"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: JaegerLosesSpans
        exp_alerts: []
  - name: "VictoriaLogsDown: no server answers"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="victorialogs", zone="a"}', values: '1x4 0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: VictoriaLogsDown
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-monitoring"
              runbook: "docs/runbooks/logs.md#victorialogsdown"
              summary: "0 VictoriaLogs servers answer. Log lines wait on the disks of their hosts."
  - name: "VictoriaLogsDown: the other server answers"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="victorialogs", zone="a"}', values: '0x100'}
      - {series: 'up{instance="ops2", job="victorialogs", zone="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: VictoriaLogsDown
        exp_alerts: []
  - name: "VictoriaLogsReadOnly: the disk of one is full"
    interval: 15s
    input_series:
      - {series: 'vl_free_disk_space_bytes{instance="ops1", job="victorialogs", path="/data", zone="a"}', values: '104857600x100'}
      - {series: 'vl_free_disk_space_bytes{instance="ops2", job="victorialogs", path="/data", zone="b"}', values: '104857600000x100'}
      - {series: 'vl_storage_is_read_only{instance="ops1", job="victorialogs", path="/data", zone="a"}', values: '0x4 1x100'}
      - {series: 'vl_storage_is_read_only{instance="ops2", job="victorialogs", path="/data", zone="b"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: VictoriaLogsReadOnly
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              zone: "a"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=ops1"
              runbook: "docs/runbooks/logs.md#victorialogsreadonly"
              summary: "ops1: VictoriaLogs accepts no log lines, because only 100MiB of disk space are free."
  - name: "VictoriaLogsReadOnly: little space is left, and lines are still taken"
    interval: 15s
    input_series:
      - {series: 'vl_free_disk_space_bytes{instance="ops1", job="victorialogs", path="/data", zone="a"}', values: '314572800x100'}
      - {series: 'vl_storage_is_read_only{instance="ops1", job="victorialogs", path="/data", zone="a"}', values: '0x100'}
    alert_rule_test:
      - {eval_time: 10m, alertname: VictoriaLogsReadOnly, exp_alerts: []}
  - name: "VictoriaLogsDropsLines: for each reason"
    interval: 15s
    input_series:
      - series: 'vl_rows_dropped_total{instance="ops1", job="victorialogs", reason="too_big_timestamp", zone="a"}'
        values: '0+2x100'
      - series: 'vl_rows_dropped_total{instance="ops1", job="victorialogs", reason="too_small_timestamp", zone="a"}'
        values: '40x100'
      - {series: 'vl_too_long_lines_skipped_total{instance="ops1", job="victorialogs", zone="a"}', values: '0+1x100'}
      - {series: 'vl_http_errors_total{instance="ops2", job="victorialogs", path="/insert/jsonline", zone="b"}', values: '0+3x100'}
      - {series: 'vl_http_errors_total{instance="ops2", job="victorialogs", path="/select/logsql/query", zone="b"}', values: '0+3x100'}
    alert_rule_test:
      - eval_time: 10m
        alertname: VictoriaLogsDropsLines
        exp_alerts:
          - exp_labels: {instance: "ops1", zone: "a", reason: "too_big_timestamp", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/logs.md#victorialogsdropslines"
              summary: "ops1: VictoriaLogs dropped 40 log lines within 5 minutes (too_big_timestamp)."
          - exp_labels: {instance: "ops1", zone: "a", reason: "too_long", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/logs.md#victorialogsdropslines"
              summary: "ops1: VictoriaLogs dropped 20 log lines within 5 minutes (too_long)."
          - exp_labels: {instance: "ops2", zone: "b", reason: "invalid", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops2"
              runbook: "docs/runbooks/logs.md#victorialogsdropslines"
              summary: "ops2: VictoriaLogs dropped 60 log lines within 5 minutes (invalid)."
  - name: "VictoriaLogsDropsLines: it dropped lines long ago, and a search failed"
    interval: 15s
    input_series:
      - series: 'vl_rows_dropped_total{instance="ops1", job="victorialogs", reason="too_small_timestamp", zone="a"}'
        values: '40x100'
      - {series: 'vl_too_long_lines_skipped_total{instance="ops1", job="victorialogs", zone="a"}', values: '7x100'}
      - {series: 'vl_http_errors_total{instance="ops1", job="victorialogs", path="/insert/jsonline", zone="a"}', values: '0x100'}
      - {series: 'vl_http_errors_total{instance="ops1", job="victorialogs", path="/select/logsql/query", zone="a"}', values: '0+3x100'}
    alert_rule_test:
      - {eval_time: 10m, alertname: VictoriaLogsDropsLines, exp_alerts: []}
  - name: "VictoriaLogsReceivesNothing: hosts stopped sending"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="victorialogs", zone="a"}', values: '1x100'}
      - {series: 'vl_rows_ingested_total{instance="ops1", job="victorialogs", type="jsonline", zone="a"}', values: '70x100'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VictoriaLogsReceivesNothing
        exp_alerts: &nothing_received
          - exp_labels:
              instance: "ops1"
              zone: "a"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-monitoring?var-host=ops1"
              runbook: "docs/runbooks/logs.md#victorialogsreceivesnothing"
              summary: "ops1: VictoriaLogs received 0 log lines within 10 minutes."
  - name: "VictoriaLogsReceivesNothing: no host ever sent"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="victorialogs", zone="a"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 20m
        alertname: VictoriaLogsReceivesNothing
        exp_alerts: *nothing_received
  - name: "VictoriaLogsReceivesNothing: a quiet night"
    interval: 15s
    input_series:
      - {series: 'up{instance="ops1", job="victorialogs", zone="a"}', values: '1x100'}
      - series: 'vl_rows_ingested_total{instance="ops1", job="victorialogs", type="jsonline", zone="a"}'
        values: '0x20 1x30 2x30 3x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: VictoriaLogsReceivesNothing
        exp_alerts: []
  - name: "HostLogsLost: the buffer is full"
    interval: 15s
    input_series:
      - series: 'syslogng_output_events_total{id="ops1#0", instance="data1", job="node", zone="a", result="dropped"}'
        values: '0x20 0+3x80'
      - series: 'syslogng_output_events_total{id="ops1#0", instance="data1", job="node", zone="a", result="queued"}'
        values: '9x100'
    alert_rule_test:
      - eval_time: 15m
        alertname: HostLogsLost
        exp_alerts:
          - exp_labels:
              instance: "data1"
              zone: "a"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=data1"
              runbook: "docs/runbooks/logs.md#hostlogslost"
              summary: "data1: syslog-ng dropped 60 log lines within 5 minutes."
  - name: "HostLogsLost: all lines arrive"
    interval: 15s
    input_series:
      - series: 'syslogng_output_events_total{id="ops1#0", instance="data1", job="node", zone="a", result="dropped"}'
        values: '7x100'
      - series: 'syslogng_output_events_total{id="ops1#0", instance="data1", job="node", zone="a", result="delivered"}'
        values: '0+9x100'
    alert_rule_test:
      - eval_time: 15m
        alertname: HostLogsLost
        exp_alerts: []
  - name: "HostLogsWait: no VictoriaLogs for a long time"
    interval: 15s
    input_series:
      - {series: 'syslogng_disk_queue_disk_usage_bytes{id="ops1#0", instance="data1", job="node", zone="a"}', values: '0+8x100'}
      - {series: 'syslogng_disk_queue_capacity_bytes{id="ops1#0", instance="data1", job="node", zone="a"}', values: '512x100'}
    alert_rule_test:
      - eval_time: 12m
        alertname: HostLogsWait
        exp_alerts:
          - exp_labels:
              instance: "data1"
              zone: "a"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=data1"
              runbook: "docs/runbooks/logs.md#hostlogswait"
              summary: "data1: the disk buffer for log lines that wait for VictoriaLogs is 75% full."
  - name: "HostLogsWait: no VictoriaLogs for a short time"
    interval: 15s
    input_series:
      - {series: 'syslogng_disk_queue_disk_usage_bytes{id="ops1#0", instance="data1", job="node", zone="a"}', values: '200x100'}
      - {series: 'syslogng_disk_queue_capacity_bytes{id="ops1#0", instance="data1", job="node", zone="a"}', values: '512x100'}
    alert_rule_test:
      - eval_time: 12m
        alertname: HostLogsWait
        exp_alerts: []
  - name: "HostLogsSilent: syslog-ng does not run"
    interval: 15s
    input_series:
      - series: 'node_textfile_mtime_seconds{file="/var/lib/prometheus/syslog-ng.prom", instance="data1", job="node", zone="a"}'
        values: '60x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: HostLogsSilent
        exp_alerts:
          - exp_labels:
              instance: "data1"
              zone: "a"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=data1"
              runbook: "docs/runbooks/logs.md#hostlogssilent"
              summary: "data1: syslog-ng has reported no metrics for 9m 0s."
  - name: "HostLogsSilent: it runs"
    interval: 15s
    input_series:
      - series: 'node_textfile_mtime_seconds{file="/var/lib/prometheus/syslog-ng.prom", instance="data1", job="node", zone="a"}'
        values: '0+15x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: HostLogsSilent
        exp_alerts: []
