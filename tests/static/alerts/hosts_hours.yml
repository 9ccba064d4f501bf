---
# Tests over hours and days. Their steps are longer than those of hosts.yml, otherwise they would take minutes.
rule_files: [../../../roles/prometheus/files/rules/hosts.yml]
evaluation_interval: 5m
tests:
  - name: "HostDiskFillsSoon: more than half is in use, and more each minute"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="data1", mountpoint="/", zone="a"}', values: '480-2x100'}
      - {series: 'node_filesystem_size_bytes{instance="data1", mountpoint="/", zone="a"}', values: '1000x2000'}
    alert_rule_test:
      - eval_time: 70m
        alertname: HostDiskFillsSoon
        exp_alerts:
          - exp_labels: {instance: data1, mountpoint: /, severity: critical, zone: a}
            exp_annotations:
              dashboard: "/d/freehold-capacity?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostdiskfillssoon"
              summary: "data1: / will be full within 4 hours (forecast: -140B free)."
  - name: "HostDiskFillsSoon: fills as fast, but less than half is in use"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="data1", mountpoint="/", zone="a"}', values: '900-8x40 580x60'}
      - {series: 'node_filesystem_size_bytes{instance="data1", mountpoint="/", zone="a"}', values: '1000x2000'}
    alert_rule_test:
      - {eval_time: 40m, alertname: HostDiskFillsSoon, exp_alerts: []}
      - {eval_time: 70m, alertname: HostDiskFillsSoon, exp_alerts: []}
  - name: "HostDiskFillsInDays: full within a day"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="data1", mountpoint="/", zone="a"}', values: '480-0.25x600'}
      - {series: 'node_filesystem_size_bytes{instance="data1", mountpoint="/", zone="a"}', values: '1000x2000'}
    alert_rule_test:
      - eval_time: 9h
        alertname: HostDiskFillsInDays
        exp_alerts:
          - exp_labels: {instance: data1, mountpoint: /, severity: warning, zone: a}
            exp_annotations:
              dashboard: "/d/freehold-capacity?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostdiskfillsindays"
              summary: "data1: / will be full within 3 days (forecast: -735B free)."
      - {eval_time: 9h, alertname: HostDiskFillsSoon, exp_alerts: []}
  - name: "An upgrade takes a tenth of the disk in 20 minutes"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{instance="data1", mountpoint="/", zone="a"}', values: '480x479 480-5x20 380x600'}
      - {series: 'node_filesystem_size_bytes{instance="data1", mountpoint="/", zone="a"}', values: '1000x2000'}
    alert_rule_test:
      - {eval_time: 500m, alertname: HostDiskFillsSoon, exp_alerts: []}
      - {eval_time: 520m, alertname: HostDiskFillsSoon, exp_alerts: []}
      - {eval_time: 540m, alertname: HostDiskFillsSoon, exp_alerts: []}
      - {eval_time: 10h, alertname: HostDiskFillsInDays, exp_alerts: []}
      - {eval_time: 13h, alertname: HostDiskFillsInDays, exp_alerts: []}
      - {eval_time: 16h, alertname: HostDiskFillsInDays, exp_alerts: []}
  - name: "A new service takes a fifth of the memory"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '550x1499 750x1600'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x3100'}
    alert_rule_test:
      - {eval_time: 1530m, alertname: HostMemoryFillsSoon, exp_alerts: []}
      - {eval_time: 1560m, alertname: HostMemoryFillsSoon, exp_alerts: []}
      - {eval_time: 37h, alertname: HostMemoryFillsInDays, exp_alerts: []}
      - {eval_time: 51h, alertname: HostMemoryFillsInDays, exp_alerts: []}
  - name: "HostMemoryFillsSoon: more than half is in use, and more each minute"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '500+2x200'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x200'}
    alert_rule_test:
      - eval_time: 140m
        alertname: HostMemoryFillsSoon
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "critical"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-capacity?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostmemoryfillssoon"
              summary: "data1: the memory will be full within 4 hours (forecast: -260B free)."
  - name: "HostMemoryFillsSoon: grows as fast, but less than half is in use"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '100+2x200'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x200'}
    alert_rule_test:
      - eval_time: 130m
        alertname: HostMemoryFillsSoon
        exp_alerts: []
  - name: "HostMemoryFillsSoon: a host that has just started"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '500+8x40 820x200'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x200'}
    alert_rule_test:
      - eval_time: 50m
        alertname: HostMemoryFillsSoon
        exp_alerts: []
  - name: "HostMemoryFillsSoon: grows for an hour, then shrinks"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '600+1x60 600x60'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '1000x200'}
    alert_rule_test:
      - eval_time: 100m
        alertname: HostMemoryFillsSoon
        exp_alerts: []
  - name: "HostMemoryFillsInDays: grows from day to day"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '60000+10x1600'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '100000x1600'}
    alert_rule_test:
      - eval_time: 1600m
        alertname: HostMemoryFillsInDays
        exp_alerts:
          - exp_labels:
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-capacity?var-host=data1"
              runbook: "docs/runbooks/hosts.md#hostmemoryfillsindays"
              summary: "data1: the memory will be full within 3 days (forecast: -18.75kiB free)."
  - name: "HostMemoryFillsInDays: the same as yesterday"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '60000x1600'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '100000x1600'}
    alert_rule_test:
      - eval_time: 1600m
        alertname: HostMemoryFillsInDays
        exp_alerts: []
  - name: "HostMemoryFillsInDays: a host that started half a day ago"
    interval: 1m
    input_series:
      - {series: 'host_memory_bytes{instance="data1", zone="a"}', values: '60000+20x1600'}
      - {series: 'host_memory_limit_bytes{instance="data1", zone="a"}', values: '100000x1600'}
    alert_rule_test:
      - eval_time: 720m
        alertname: HostMemoryFillsInDays
        exp_alerts: []
  - name: "CertificateNotReloaded: one of two ports still uses the previous certificate"
    interval: 1m
    input_series:
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="patroni", instance="data1", zone="a"}'
        values: '2592000x10 7776000x100'
      - series: 'host_certificate_served_not_after_timestamp_seconds{certificate="patroni", instance="data1", port="8008", zone="a"}'
        values: '2592000x200'
      - series: 'host_certificate_served_not_after_timestamp_seconds{certificate="patroni", instance="data1", port="5432", zone="a"}'
        values: '2592000x20 7776000x100'
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="patroni", instance="data2", zone="b"}'
        values: '2592000x200'
      - series: 'host_certificate_served_not_after_timestamp_seconds{certificate="patroni", instance="data2", port="8008", zone="b"}'
        values: '2592000x200'
    alert_rule_test:
      # The file is new from the eleventh minute on.
      - {eval_time: 40m, alertname: CertificateNotReloaded, exp_alerts: []}
      - eval_time: 1h
        alertname: CertificateNotReloaded
        exp_alerts:
          - exp_labels: {certificate: "patroni", instance: "data1", port: "8008", severity: "warning", zone: "a"}
            exp_annotations:
              dashboard: "/d/freehold-hosts?var-host=data1"
              runbook: "docs/runbooks/certificates.md#certificatenotreloaded"
              summary: "data1: port 8008 still uses an old certificate (patroni). It expires in 29d 23h 0m 0s."
  - name: "CertificateNotReloaded: a service that the host no longer runs has no port"
    interval: 1m
    input_series:
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="valkey", instance="data1", zone="a"}'
        values: '2592000x200'
    alert_rule_test:
      - {eval_time: 2h, alertname: CertificateNotReloaded, exp_alerts: []}
