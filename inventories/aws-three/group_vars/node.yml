---
memory_mb: 4096
cpus: 2
aws_instance_type: c7i.large
fleet_aws_disk_gb: 30
# The data on this volume outlives the host.
fleet_volumes:
  - name: data
    size_mb: 40960
    paths: [/var/lib/etcd, /var/lib/postgresql, /var/lib/rabbitmq, /var/lib/swift, /var/lib/valkey]
# Between zones, two lost packets in a row must not close a connection.
haproxy_silence_ms: 1000
