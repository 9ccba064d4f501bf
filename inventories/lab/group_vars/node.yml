---
# Limits: all three hosts together use about 4 GB.
memory_mb: 4096
cpus: 2
fleet_volumes:
  - name: data
    size_mb: 8192
    paths: [/var/lib/etcd, /var/lib/postgresql, /var/lib/rabbitmq, /var/lib/valkey]
  # On another disk than etcd, which must write within a fraction of a second while images are copied.
  - name: images
    size_mb: 12288
    paths: [/var/lib/containers, /var/lib/docker-registry, /var/lib/swift, /var/lib/freehold-volumes]
