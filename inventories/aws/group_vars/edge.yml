---
memory_mb: 2048
cpus: 2
aws_instance_type: t3.small
fleet_aws_disk_gb: 16
# Between zones, two lost packets in a row must not close a connection.
haproxy_silence_ms: 1000
