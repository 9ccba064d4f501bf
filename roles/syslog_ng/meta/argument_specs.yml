---
argument_specs:
  main:
    short_description: Sends the journal of each host to every VictoriaLogs
    description:
      - Reads the journal, which also has the output of containers, and sends it with a certificate to each host of the
        group C(logs), where VictoriaLogs stores it. While one of them is unavailable, its lines wait on the disk of
        this host and follow in order.
      - Lines have the fields host, zone, tier, unit, service, level and instance. C(unit) has neither C(.service) nor
        the instance. Logins, transient units and devices get a new unit name each time, so they share one name.
        C(service) is the name of a service of the platform, otherwise the same as C(unit). Containers that write JSON
        set their own C(level).
      - Reports to the node exporter how many lines wait and how many were dropped.
      - Does nothing if no source provides VictoriaLogs.
    options:
      syslog_ng_buffer_mb:
        description: >-
          Disk space in MiB for lines that wait for one VictoriaLogs; a line of 130 bytes takes 0.7 KB. When it is full
          and there is only one VictoriaLogs, further lines wait in the journal. With several, they are dropped for the
          unavailable one, and the others get them.
        type: int
        default: 512
