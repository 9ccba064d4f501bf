---
memory_mb: 1536
cpus: 1
fleet_volumes:
  - name: containers
    size_mb: 6144
    paths: [/var/lib/containers]
