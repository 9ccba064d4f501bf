---
memory_mb: 4096
cpus: 2
aws_instance_type: c7i.large
fleet_aws_disk_gb: 60
