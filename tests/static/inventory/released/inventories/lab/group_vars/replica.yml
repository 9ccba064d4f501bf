---
memory_mb: 1024
cpus: 1
fleet_volumes:
  - name: data
    size_mb: 8192
    paths: [/var/lib/postgresql]
