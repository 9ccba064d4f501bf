---
fleet_state: present
fleet_tier: >-
  {{ ['edge', 'app', 'data', 'ops', 'replica', 'shard', 'broker'] | select('in', group_names) | first | default('') }}
fleet_image: ""
fleet_memory_mb: "{{ memory_mb }}"
fleet_cpus: "{{ cpus }}"
fleet_volumes: []
fleet_keep_volumes: false
fleet_hosts_max: "{{ topology_host_scaling.max | default(4) }}"
fleet_aws_instance_type: "{{ aws_instance_type | default('') }}"
fleet_aws_second_address: "{{ aws_second_address | default('') }}"
fleet_aws_region: ""
fleet_aws_zones: {}
fleet_aws_image: ""
fleet_aws_network: ""
fleet_aws_public_key_file: ""
fleet_aws_app: {instance_type: c7i.large, disk_gb: 30, min: 2, max: 4}
fleet_aws_disk_gb: 30
fleet_aws_instance: ""
fleet_aws_nat_gateways: true
fleet_aws_policy: ""
fleet_aws_controller: {}
fleet_aws_backup_days: 0
fleet_aws_snapshot_days: 0
fleet_aws_target_groups: []
