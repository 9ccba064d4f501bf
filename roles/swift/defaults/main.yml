---
swift_reserved_mb: 2048

swift_secret: ""
