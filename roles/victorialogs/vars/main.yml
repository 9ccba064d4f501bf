---
# Its part of the host's memory. validate.yml adds them up.
__victorialogs_budget_mb: "{{ victorialogs_memory_mb // 4 }}"

# The sha256 is that of a build by Go 1.26.8, with the options of freehold/artifacts.py. The Go module 1.52.2 has the
# date and the changelog of 1.52.0, the only public release of this series.
__victorialogs_artifact:
  name: victorialogs
  version: 1.52.2
  file: victoria-logs-1.52.2-linux-amd64
  sha256: 4b183cdb8fde7f8d369b05fe63f84a3d43e042549e16bcd78538d78254d85818
  release: https://github.com/VictoriaMetrics/VictoriaLogs/releases/download/v1.52.0/victoria-logs-linux-amd64-v1.52.0.tar.gz
  release_member: victoria-logs-prod
  release_sha256: d14f585144b8d6813f15e11f0041f487e15e10e5f5e5a31be0311367e93d3494
  go:
    module: github.com/VictoriaMetrics/VictoriaLogs
    version: v1.52.2
    sum: h1:pQ+odZC8cyAkths0NXqgr8lXtqB8r54THEIrS8kz1ik=
    package: ./app/victoria-logs
  arm64: {release_sha256: 91338c3e5e3d743a862c0a8665bf80862f639dbd4de6f6ff19ada7df5e9acf45}
  optional: true

__victorialogs_source: >-
  {{ topology_state_dir ~ '/artifacts/'
     ~ __victorialogs_artifact.file | replace('amd64', topology_download_architecture) }}
__victorialogs_given: "{{ __victorialogs_source is file }}"
__victorialogs_home: "/opt/victorialogs-{{ __victorialogs_artifact.version }}"
__victorialogs_data: /var/lib/victorialogs
__victorialogs_bound: /usr/local/lib/freehold/victorialogs-bound

__victorialogs_options:
  - "-httpListenAddr=127.0.0.1:{{ topology_ports.victorialogs }}"
  - "-storageDataPath={{ __victorialogs_data }}"
  - "-retentionPeriod={{ victorialogs_retention_days }}d"
  - "-retention.maxDiskSpaceUsageBytes={{ victorialogs_retention_mb }}MiB"
  # With less free space, VictoriaLogs refuses lines (429). They wait on their hosts, and this host's other services
  # keep running.
  - -storage.minFreeDiskSpaceBytes=256MiB
  - "-memory.allowedBytes={{ (victorialogs_memory_mb * 0.5) | int }}MiB"
  # syslog-ng sends lines of up to 256 KiB, which are longer as JSON.
  - -insert.maxLineSizeBytes=2MiB
  - -defaultMsgValue=
  # victorialogs-bound needs this. The host proxy does not expose these paths.
  - -delete.enable
  - -internalinsert.disable
  - -internalselect.disable
  - -loggerLevel=WARN
  - -loggerDisableTimestamps

__victorialogs_files:
  - {src: victorialogs-bound.j2, dest: "{{ __victorialogs_bound }}", mode: "0755"}
  - {src: victorialogs.service.j2, dest: /etc/systemd/system/victorialogs.service}
  - {src: victorialogs-bound.service.j2, dest: /etc/systemd/system/victorialogs-bound.service}
  - {src: victorialogs-bound.timer.j2, dest: /etc/systemd/system/victorialogs-bound.timer}

__victorialogs_rules:
  - that: victorialogs_retention_days >= 1 and victorialogs_retention_days <= 3650
    msg: "victorialogs_retention_days must be between 1 and 3650 (it is {{ victorialogs_retention_days }})."
  - that: victorialogs_retention_mb >= 64
    msg: "victorialogs_retention_mb must be at least 64 (it is {{ victorialogs_retention_mb }})."
  - that: victorialogs_memory_mb >= 128 and victorialogs_memory_mb <= memory_mb | int
    msg: >-
      victorialogs_memory_mb must be between 128 and memory_mb of {{ inventory_hostname }}, {{ memory_mb }} (it is {{
      victorialogs_memory_mb }}).
