---
memory_mb: 1792
cpus: 1
fleet_volumes:
  - name: data
    size_mb: 8192
    paths: [/var/lib/etcd, /var/lib/postgresql, /var/lib/rabbitmq, /var/lib/valkey]
