---
memory_mb: 2048
cpus: 2
aws_instance_type: t3.small
fleet_aws_disk_gb: 16
