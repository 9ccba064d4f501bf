---
fleet_provider: aws
ansible_host: "{{ address }}"
ansible_user: admin
# The host keys of new hosts are kept at their first log-in, by their names.
ansible_ssh_common_args: >-
  -o HostKeyAlias={{ inventory_hostname }} -o UserKnownHostsFile='{{ topology_state_dir }}/known_hosts' -o StrictHostKeyChecking=accept-new
topology_state_dir: "{{ inventory_dir }}/../../.state/aws"

# Where, which of its zones are ours, and the image that hosts start from: Debian 13, whose identifier is another in each region.
fleet_aws_region: eu-central-1 # app.aws_ec2.yml has it as well
fleet_aws_zones: {a: eu-central-1a, b: eu-central-1b, c: eu-central-1c}
fleet_aws_image: ""
fleet_aws_public_key_file: "{{ lookup('ansible.builtin.env', 'HOME') }}/.ssh/id_ed25519.pub"

# A network for each tier, a quarter of it for each zone. Amazon keeps the first four addresses of each and the last.
fleet_aws_network: 10.40.0.0/16
topology_tier_networks:
  edge: [10.40.0.0/20]
  ops: [10.40.16.0/20]
  data: [10.40.32.0/20]
  app: [10.40.48.0/20]
  replica: [10.40.64.0/20]
  shard: [10.40.80.0/20]
  broker: [10.40.96.0/20]
# Where Ansible comes from: a host of the ops tier, or a network that is connected to the VPC.
topology_controller_networks: [10.40.16.0/20]
# The edge hosts' sign of who holds users' Elastic IP. It lies in the quarter that is no zone's, where Amazon gives it to nobody.
topology_vip: 10.40.12.30
# The VPC's name server.
topology_resolvers: [169.254.169.253]
# App hosts: an Auto Scaling Group's.
fleet_aws_app: {instance_type: c7i.large, disk_gb: 30, min: 2, max: 4}
# The host that exists while ansible/image.yml makes their image.
fleet_builders: {app: {address: 10.40.48.10, zone: a}}
fleet_hosts_max: "{{ fleet_aws_app.max }}"
