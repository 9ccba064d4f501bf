---
argument_specs:
  main:
    short_description: Jaeger, which stores traces and searches them
    description:
      - Accepts OTLP over HTTP and answers Jaeger's query API, both on loopback only. The host proxy accepts traces from
        the host proxies of other hosts.
      - Optional. If no source provides the program (freehold/artifacts.py), this role does nothing, services send no
        traces, and C(freehold status) shows it.
      - Needs the host proxy on its hosts.
    options:
      jaeger_retention_hours:
        description: How long traces are kept, in hours.
        type: int
        default: 72
      jaeger_retention_mb:
        description: >-
          Maximum disk space for traces in MiB, in two halves. When the current half is full, it replaces the older
          half, whose traces are deleted. In the older half, traces can only be found by their ID.
        type: int
        default: 1024
      jaeger_memory_mb:
        description: Memory limit in MiB. While it is reached, Jaeger refuses new spans and counts them.
        type: int
        default: 512
