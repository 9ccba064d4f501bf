---
fleet_provider: aws
ansible_host: "{{ address }}"
ansible_user: admin
# SSH accepts the key of a new host at the first login, and stores it under the host's name.
ansible_ssh_common_args: >-
  -o HostKeyAlias={{ inventory_hostname }} -o UserKnownHostsFile='"{{ topology_state_dir }}/known_hosts"'
  -o StrictHostKeyChecking=accept-new
topology_state_dir: "{{ inventory_dir }}/../../.state/{{ inventory_dir | basename }}"

# The sample shop (app/platform.yml). `sample_shop_enabled: false` leaves it out.
topology_application: "{{ sample_shop_if_enabled }}"

# The region, an AWS zone for each zone of this inventory, and the ID of an image with Debian 13. Each region has
# another ID.
fleet_aws_region: eu-central-1 # set it in app.aws_ec2.yml too
fleet_aws_zones: {a: eu-central-1a, b: eu-central-1b, c: eu-central-1c}
fleet_aws_image: ""
fleet_aws_public_key_file: "{{ lookup('ansible.builtin.env', 'HOME') }}/.ssh/id_ed25519.pub"
# The IAM policy from docs/aws-policy.json, which limits all roles. Set it if you use that policy.
# fleet_aws_policy: freehold

# A network for each tier, with a quarter for each zone. AWS reserves the first four addresses and the last one of each
# quarter.
fleet_aws_network: 10.40.0.0/16
topology_tier_networks:
  edge: [10.40.0.0/20]
  ops: [10.40.16.0/20]
  data: [10.40.32.0/20]
  app: [10.40.48.0/20]
  replica: [10.40.64.0/20]
  shard: [10.40.80.0/20]
  broker: [10.40.96.0/20]
# Networks from which Ansible connects: here that of the ops tier. It can also be a network that is connected to the
# VPC.
topology_controller_networks: [10.40.16.0/20]
# An instance from which you run Ansible. To use it, put 10.40.112.10/32 into the list above.
# fleet_aws_controller: {zone: c, address: 10.40.112.10}
# This address carries no traffic. It marks the edge host that has the Elastic IP of the users. It is in the quarter
# without a zone, so AWS gives it to no host.
topology_vip: 10.40.12.30
# The security groups allow calls between services from the start, so that a deploy needs no run of aws.yml.
topology_calls: true
# The name server of the VPC.
topology_resolvers: [169.254.169.253]
# The Auto Scaling group of the app hosts.
fleet_aws_app: {instance_type: c7i.large, disk_gb: 30, min: 2, max: 4}
# The temporary host from which ansible/image.yml builds their image.
fleet_builders: {app: {address: 10.40.48.10, zone: a}}
fleet_hosts_max: "{{ fleet_aws_app.max }}"
# The first image of each service, as `freehold prepare` built it.
topology_service_images: >-
  {{ lookup('ansible.builtin.file', topology_state_dir ~ '/images.json') | from_json
     if (topology_state_dir ~ '/images.json') is file else {} }}

# An S3 bucket for backups that keeps deleted files for this many days, and the number of daily snapshots of volumes.
# fleet_aws_backup_days: 30
# fleet_aws_snapshot_days: 7
