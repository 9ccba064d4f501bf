---
argument_specs:
  main:
    short_description: Buckets with the S3 API, stored by OpenStack Swift
    description:
      - Each host of C(topology_storage_hosts) has a copy of every object. C(topology_buckets) lists the buckets.
      - Swift listens on loopback. An HAProxy, the gateway, adds TLS for clients and between the hosts.
      - Optional. Does nothing if C(swift_secret) is empty.
    options:
      swift_reserved_mb:
        description: Swift refuses uploads that would leave less free disk space than this, in MiB.
        type: int
        default: 2048
      swift_secret:
        description: Secret from which the key of each bucket is derived.
        type: str
        no_log: true
        default: ""
