---
memory_mb: 1280
cpus: 1
fleet_volumes:
  - name: registry
    size_mb: 6144
    paths: [/var/lib/docker-registry]

# Less than 30 days of figures, by which service levels are judged: a small disk.
prometheus_retention_size: 2GB
