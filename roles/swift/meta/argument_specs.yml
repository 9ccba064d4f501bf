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
      swift_deleted_days:
        description: Number of days for which a deleted object can be brought back, while the disk has room.
        type: int
        default: 14
      swift_default_quota_mb:
        description: >-
          Quota in MiB of each bucket that has no C(quota_mb), by default an eighth of the disk. With 0, it has none
          (docs/deploy/stores.md#quotas).
        type: int
        default: "{{ topology_default_quotas.swift_default_quota_mb }}"
      swift_volume_quota_mb:
        description: Quota in MiB for the backups of each volume, by default a quarter of the disk. 0 for none.
        type: int
        default: "{{ topology_default_quotas.swift_volume_quota_mb }}"
      swift_objects_per_mb:
        description: Number of objects that a bucket can have for each MiB of its quota, by default 64. 0 for no limit.
        type: int
        default: "{{ topology_default_quotas.swift_objects_per_mb }}"
      swift_secret:
        description: Secret from which the key of each bucket is derived.
        type: str
        no_log: true
        default: ""
