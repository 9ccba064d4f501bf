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
# An SSH key for this environment alone, because the controller gets a copy.
ansible_private_key_file: "{{ topology_state_dir }}/id_ed25519"
fleet_aws_public_key_file: "{{ topology_state_dir }}/id_ed25519.pub"
# The IAM policy from docs/aws-policy.json, which limits all roles.
fleet_aws_policy: freehold

# A network for each tier, with a quarter for each zone. AWS reserves the first four addresses and the last one of each
# quarter.
fleet_aws_network: 10.40.0.0/16
topology_tier_networks:
  edge: [10.40.0.0/20]
  # The first network of a tier is for hosts that have no other job. The second is that of the three hosts.
  ops: [10.40.16.0/20, 10.40.0.0/20]
  data: [10.40.32.0/20, 10.40.0.0/20]
  app: [10.40.48.0/20, 10.40.0.0/20]
  # For hosts in these groups, add replica: [10.40.64.0/20], shard: [10.40.80.0/20] or broker: [10.40.96.0/20].
# The instance from which you run Ansible. Its address is outside the networks of the tiers.
fleet_aws_controller: {zone: c, address: 10.40.112.10}
# Networks from which Ansible connects. One can also be a network that is connected to the VPC.
topology_controller_networks: [10.40.112.10/32]
# This address carries no traffic. It marks the edge host that has the Elastic IP of the users. It is in the quarter
# without a zone, so AWS gives it to no host.
topology_vip: 10.40.12.30
# The security groups allow calls between services from the start, so that a deploy needs no run of aws.yml.
topology_calls: true
# The name server of the VPC.
topology_resolvers: [169.254.169.253]
# Every host has a public address instead, behind its security groups.
fleet_aws_nat_gateways: false
# The Auto Scaling group of further app hosts.
fleet_aws_app: {instance_type: c7i.large, disk_gb: 30, min: 0, max: 2}
# The temporary host from which ansible/image.yml builds their image.
fleet_builders: {app: {address: 10.40.48.10, zone: a}}
fleet_hosts_max: "{{ groups['node'] | length + fleet_aws_app.max }}"
# The first image of each service, as `freehold prepare` built it.
topology_service_images: >-
  {{ lookup('ansible.builtin.file', topology_state_dir ~ '/images.json') | from_json
     if (topology_state_dir ~ '/images.json') is file else {} }}

# An S3 bucket for backups that keeps deleted files for this many days, and the number of daily snapshots of volumes.
fleet_aws_backup_days: 30
fleet_aws_snapshot_days: 7
