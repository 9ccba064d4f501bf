---
memory_mb: 4096
cpus: 2
