---
memory_mb: 800
cpus: 1
fleet_volumes:
  - name: data
    size_mb: 2048
    paths: [/var/lib/valkey]
