---
swift_reserved_mb: 2048
swift_deleted_days: 14
swift_default_quota_mb: 0
swift_volume_quota_mb: 0
swift_objects_per_mb: 0

swift_secret: ""
