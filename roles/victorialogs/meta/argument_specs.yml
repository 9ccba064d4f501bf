---
argument_specs:
  main:
    short_description: VictoriaLogs, which stores the logs of all hosts and searches them
    description:
      - Receives log lines and answers queries on loopback only. The host proxy lets the syslog-ng of every host write
        and Prometheus servers read, each with its certificate.
      - Runs on the hosts of the inventory group C(logs). Each of them stores all lines, so any one of them is enough.
      - Optional. If no source provides the program (freehold/artifacts.py), this role does nothing, logs stay in the
        journal of each host, and C(freehold status) shows it.
    options:
      victorialogs_retention_days:
        description: Number of days for which log lines are kept.
        type: int
        default: 14
      victorialogs_retention_mb:
        description: Disk space for logs in MiB. When they take more, the oldest lines are deleted.
        type: int
        default: 4096
      victorialogs_memory_mb:
        description: Memory limit in MiB.
        type: int
        default: 512
