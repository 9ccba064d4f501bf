---
# Less than 30 days of figures, by which service levels are judged: a small disk.
prometheus_retention_size: 2GB
