---
swift_reserved_mb: 2048
swift_deleted_days: 14
swift_default_quota_mb: "{{ topology_default_quotas.swift_default_quota_mb }}"
swift_volume_quota_mb: "{{ topology_default_quotas.swift_volume_quota_mb }}"
swift_objects_per_mb: "{{ topology_default_quotas.swift_objects_per_mb }}"

swift_secret: ""
