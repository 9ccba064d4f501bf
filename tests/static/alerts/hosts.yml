---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/hosts.yml]
evaluation_interval: 15s
tests:
  - name: "HostDown: nothing on the host answers"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node", zone="a"}', values: '0x100'}
      - {series: 'up{instance="edge1", job="haproxy", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HostDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=edge1"
              runbook: "docs/runbooks/hosts.md#hostdown"
              summary: "edge1 (zone a) is down: nothing on it answers Prometheus (up is 0)."
  - name: "HostDown: not yet"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node", zone="a"}', values: '0x100'}
      - {series: 'up{instance="edge1", job="haproxy", zone="a"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HostDown
        exp_alerts: []
  - name: "TargetDown: one target of a host that is up"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node", zone="a"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: TargetDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              job: "node"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=edge1"
              runbook: "docs/runbooks/hosts.md#targetdown"
              summary: "node on edge1 does not answer Prometheus (up is 0)."
  - name: "TargetDown: not yet"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node", zone="a"}', values: '1 1 0 1x100'}
    alert_rule_test:
      - eval_time: 2m
        alertname: TargetDown
        exp_alerts: []
  - name: "TargetDown: does not fire before HostDown, which silences it"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node", zone="a"}', values: '1 0x100'}
      - {series: 'up{instance="edge1", job="haproxy", zone="a"}', values: '1 1 0x100'}
    alert_rule_test:
      - eval_time: 60s
        alertname: HostDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=edge1"
              runbook: "docs/runbooks/hosts.md#hostdown"
              summary: "edge1 (zone a) is down: nothing on it answers Prometheus (up is 0)."
      - eval_time: 60s
        alertname: TargetDown
        exp_alerts: []
  - name: "HostDiskFull: more than 80 %"
    interval: 15s
    input_series:
      - series: 'node_filesystem_avail_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '150x100'
      - series: 'node_filesystem_size_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '1000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HostDiskFull
        exp_alerts:
          - exp_labels:
              instance: "data1"
              mountpoint: "/var/lib/postgresql"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-capacity?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostdiskfull"
              summary: "data1: /var/lib/postgresql is 85% full."
  - name: "HostDiskFull: not yet"
    interval: 15s
    input_series:
      - series: 'node_filesystem_avail_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '250x100'
      - series: 'node_filesystem_size_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '1000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HostDiskFull
        exp_alerts: []
  - name: "HostDiskNearlyFull: more than 90 %"
    interval: 15s
    input_series:
      - series: 'node_filesystem_avail_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '50x100'
      - series: 'node_filesystem_size_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '1000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HostDiskNearlyFull
        exp_alerts:
          - exp_labels:
              instance: "data1"
              mountpoint: "/var/lib/postgresql"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-capacity?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostdisknearlyfull"
              summary: "data1: /var/lib/postgresql is 95% full."
  - name: "HostDiskNearlyFull: not yet"
    interval: 15s
    input_series:
      - series: 'node_filesystem_avail_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '150x100'
      - series: 'node_filesystem_size_bytes{instance="data1", job="node", mountpoint="/var/lib/postgresql", device="/dev/loop0", zone="a"}'
        values: '1000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HostDiskNearlyFull
        exp_alerts: []
  - name: "HostMemoryFull: more than 80 % for five minutes"
    interval: 15s
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '900x100'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 10m
        alertname: HostMemoryFull
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostmemoryfull"
              summary: "data1: 90% of the memory is in use."
  - name: "HostMemoryFull: not yet"
    interval: 15s
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '700x100'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x100'}
    alert_rule_test:
      - eval_time: 10m
        alertname: HostMemoryFull
        exp_alerts: []
  - name: "HostCpuBusy: 90 % of two CPUs"
    interval: 15s
    input_series:
      - {series: 'host_cpu_seconds_total{instance="app1", mode="user", zone="a"}', values: '0+27x100'}
      - {series: 'host_cpus{instance="app1", zone="a"}', values: '2x100'}
    alert_rule_test:
      - eval_time: 20m
        alertname: HostCpuBusy
        exp_alerts:
          - exp_labels:
              instance: "app1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=app1"
              runbook: "docs/runbooks/hosts.md#hostcpubusy"
              summary: "app1: the CPUs are 90% busy."
  - name: "HostCpuBusy: not yet"
    interval: 15s
    input_series:
      - {series: 'host_cpu_seconds_total{instance="app1", mode="user", zone="a"}', values: '0+18x100'}
      - {series: 'host_cpus{instance="app1", zone="a"}', values: '2x100'}
    alert_rule_test:
      - eval_time: 20m
        alertname: HostCpuBusy
        exp_alerts: []
  - name: "UnitDown: also between tries, but not for a short stop or a service"
    interval: 1m
    input_series:
      - {series: 'unit_down{instance="node1", zone="a", unit="jaeger-bound.service"}', values: '1x7 stale 1x20'}
      - {series: 'unit_down{instance="node1", zone="a", unit="keepalived.service"}', values: '1x10 stale'}
      - {series: 'unit_down{instance="node1", zone="a", unit="svc-shop.mail.service"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: UnitDown, exp_alerts: []}
      - eval_time: 16m
        alertname: UnitDown
        exp_alerts:
          - exp_labels: {instance: node1, zone: a, unit: jaeger-bound.service, severity: warning}
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=node1"
              runbook: "docs/runbooks/hosts.md#unitdown"
              summary: "node1: jaeger-bound.service has failed or is stopped (unit_down is 1)."
  - name: "UnitKeepsCrashing: not for the restarts after a boot"
    interval: 1m
    input_series:
      - {series: 'unit_recent_restarts{instance="node1", zone="a", unit="swift.service"}', values: '2x60'}
      - {series: 'unit_recent_restarts{instance="node1", zone="a", unit="keycloak.service"}', values: '9x20 stale'}
    alert_rule_test:
      - {eval_time: 19m, alertname: UnitKeepsCrashing, exp_alerts: []}
      - eval_time: 41m
        alertname: UnitKeepsCrashing
        exp_alerts:
          - exp_labels: {instance: node1, zone: a, unit: swift.service, severity: warning}
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=node1"
              runbook: "docs/runbooks/hosts.md#unitkeepscrashing"
              summary: "node1: swift.service keeps crashing (restarts in 15 minutes: 2)."
  - name: "HostFiguresOld: the metrics are not updated"
    interval: 15s
    input_series:
      - series: 'node_textfile_mtime_seconds{file="/var/lib/prometheus/node-exporter/host.prom", instance="app1", job="node", zone="a"}'
        values: '60x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: HostFiguresOld
        exp_alerts:
          - exp_labels:
              instance: "app1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=app1"
              runbook: "docs/runbooks/hosts.md#hostfiguresold"
              summary: "app1: the CPU and memory metrics are 4m 0s old."
  - name: "HostFiguresOld: the metrics are updated"
    interval: 15s
    input_series:
      - series: 'node_textfile_mtime_seconds{file="/var/lib/prometheus/node-exporter/host.prom", instance="app1", job="node", zone="a"}'
        values: '0+15x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: HostFiguresOld
        exp_alerts: []
  - name: "HostClockOff: a tenth of a second behind"
    interval: 15s
    input_series:
      - {series: 'host_clock_offset_seconds{instance="app1", job="node", zone="a"}', values: '-0.1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: HostClockOff
        exp_alerts:
          - exp_labels:
              instance: "app1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=app1"
              runbook: "docs/runbooks/hosts.md#hostclockoff"
              summary: "app1: the clock is off by 100ms."
  - name: "HostClockOff: not yet"
    interval: 15s
    input_series:
      - {series: 'host_clock_offset_seconds{instance="app1", job="node", zone="a"}', values: '-0.01x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: HostClockOff
        exp_alerts: []
  - name: "HostClockUnsynchronised: chrony has no server, or does not run"
    interval: 15s
    input_series:
      - {series: 'host_clock_synchronised{instance="app1", job="node", zone="a"}', values: '1x4 0x100'}
      - {series: 'host_clock_synchronised{instance="app2", job="node", zone="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 15m
        alertname: HostClockUnsynchronised
        exp_alerts:
          - exp_labels:
              instance: "app1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=app1"
              runbook: "docs/runbooks/hosts.md#hostclockunsynchronised"
              summary: "app1: the clock follows no time server (host_clock_synchronised is 0)."
  - name: "HostClockUnsynchronised: a host that has just started and looks for a server"
    interval: 15s
    input_series:
      - {series: 'host_clock_synchronised{instance="app1", job="node", zone="a"}', values: '0x20 1x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: HostClockUnsynchronised
        exp_alerts: []
      - eval_time: 15m
        alertname: HostClockUnsynchronised
        exp_alerts: []
