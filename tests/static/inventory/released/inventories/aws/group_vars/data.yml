---
memory_mb: 8192
cpus: 4
aws_instance_type: c7i.xlarge
fleet_aws_disk_gb: 16
# It outlives the host.
fleet_volumes:
  - name: data
    size_mb: 102400
    paths: [/var/lib/etcd, /var/lib/postgresql, /var/lib/rabbitmq, /var/lib/valkey]
