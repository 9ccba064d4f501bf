---
victorialogs_retention_days: 14
victorialogs_retention_mb: 4096
victorialogs_memory_mb: 512
