---
# Removes everything that was created, in the order that AWS requires. Resources with another environment's tag, or
# without one, stay.
- name: Remove the group of app hosts
  amazon.aws.autoscaling_group:
    name: "{{ __fleet_aws_name }}-app"
    state: absent
    wait_timeout: 600

- name: Remove the launch template of the app hosts
  amazon.aws.ec2_launch_template:
    name: "{{ __fleet_aws_name }}-app"
    state: absent

- name: Terminate the controller, and builders that an interrupted ansible/image.yml left
  amazon.aws.ec2_instance:
    state: absent
    filters:
      "tag:freehold": "{{ __fleet_aws_name }}"
      "tag:tier": [controller, image]
      instance-state-name: [pending, running, stopping, stopped]

- name: Look for images
  amazon.aws.ec2_ami_info:
    owners: [self]
    filters: {"tag:freehold": "{{ __fleet_aws_name }}"}
  register: __fleet_aws_images

- name: Remove images
  amazon.aws.ec2_ami:
    image_id: "{{ item }}"
    state: absent
    delete_snapshot: true
  loop: "{{ __fleet_aws_images.images | map(attribute='image_id') }}"

- name: Look for the VPC
  amazon.aws.ec2_vpc_net_info:
    filters: {"tag:freehold": "{{ __fleet_aws_name }}"}
  register: __fleet_aws_nets

- name: Remove the VPC and everything in it
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/aws/remove_network.yml"
  loop: "{{ __fleet_aws_nets.vpcs }}"
  loop_control:
    loop_var: __fleet_aws_net
    label: "{{ __fleet_aws_net.id }}"

- name: Look for public addresses
  amazon.aws.ec2_eip_info:
    filters: {"tag:freehold": "{{ __fleet_aws_name }}"}
  register: __fleet_aws_addresses

- name: Release public addresses
  amazon.aws.ec2_eip:
    public_ip: "{{ item.public_ip }}"
    state: absent
  loop: "{{ __fleet_aws_addresses.addresses }}"
  loop_control:
    label: "{{ item.tags.Name }}"

- name: Look for volumes
  amazon.aws.ec2_vol_info:
    filters: {"tag:freehold": "{{ __fleet_aws_name }}", tag-key: host}
  register: __fleet_aws_volumes

- name: Remove volumes
  amazon.aws.ec2_vol:
    id: "{{ item.id }}"
    state: absent
  loop: "{{ __fleet_aws_volumes.volumes }}"
  loop_control:
    label: "{{ item.tags.Name }}"
  when: not fleet_keep_volumes

# Existing snapshots stay, and so do the bucket for backups and its user.
- name: End the daily snapshots
  freehold.platform.aws_snapshots:
    region: "{{ fleet_aws_region }}"
    name: "{{ __fleet_aws_name }}"
    days: 0

- name: Remove the IAM roles of the hosts
  amazon.aws.iam_role:
    name: "{{ __fleet_aws_role }}-{{ item }}"
    state: absent
    delete_instance_profile: true
  loop: "{{ topology_tiers + ['controller', 'snapshots'] }}"

- name: Remove Ansible's SSH key
  amazon.aws.ec2_key:
    name: "{{ __fleet_aws_name }}"
    state: absent

# Until then, `aws kms cancel-key-deletion` restores it. Without the key, everything that was encrypted with it is lost,
# such as snapshots.
- name: Schedule the deletion of the encryption key for disks in 30 days
  amazon.aws.kms_key:
    alias: "{{ __fleet_aws_name }}"
    state: absent
    pending_window: 30
  when: __fleet_aws_kept | length == 0

- name: List the volumes that were kept
  ansible.builtin.debug:
    msg: >-
      These volumes and their encryption key were kept: {{ __fleet_aws_kept | join(', ') }}. ansible/aws.yml attaches
      them to new hosts of the same names. To remove them with all their data, run this again with
      -e destroy={{ inventory_dir | basename }} -e destroy_data={{ inventory_dir | basename }}
  when: __fleet_aws_kept | length > 0
