---
# App hosts are added and removed. They have a launch template, and an Auto Scaling group over all zones. Scaling sets
# its size.
- name: Look for the golden image of the app hosts (ansible/image.yml)
  amazon.aws.ec2_ami_info:
    owners: [self]
    filters: {"tag:freehold": "{{ __fleet_aws_name }}", state: available}
  register: __fleet_aws_images

- name: Look for the launch template of the app hosts
  amazon.aws.ec2_launch_template_info:
    filters: {launch-template-name: "{{ __fleet_aws_name }}-app"}
  register: __fleet_aws_templates

# AWS can return more fields than it was given, for which the module would add a version in each run. So the checksum
# in the description decides.
- name: Create the launch template of the app hosts
  amazon.aws.ec2_launch_template:
    name: "{{ __fleet_aws_name }}-app"
    version_description: "{{ __fleet_aws_launch_checksum }}"
    image_id: "{{ __fleet_aws_launch.image_id }}"
    instance_type: "{{ __fleet_aws_launch.instance_type }}"
    key_name: "{{ __fleet_aws_launch.key_name }}"
    iam_instance_profile: "{{ __fleet_aws_launch.iam_instance_profile }}"
    security_group_ids: "{{ __fleet_aws_launch.security_group_ids }}"
    metadata_options: "{{ __fleet_aws_launch.metadata_options }}"
    block_device_mappings: "{{ __fleet_aws_launch.block_device_mappings }}"
    tag_specifications: "{{ __fleet_aws_launch.tag_specifications }}"
    tags: "{{ __fleet_aws_tags }}"
    purge_tags: false
  register: __fleet_aws_template
  when: __fleet_aws_latest.version_description | default('') != __fleet_aws_launch_checksum

- name: Read the size of the group of app hosts
  amazon.aws.autoscaling_group_info:
    name: "^{{ __fleet_aws_name }}-app$"
  register: __fleet_aws_group

# AWS refuses the group until it knows the new role of the hosts, and its own role for groups.
- name: Create the group of app hosts
  amazon.aws.autoscaling_group:
    name: "{{ __fleet_aws_name }}-app"
    launch_template:
      launch_template_name: "{{ __fleet_aws_name }}-app"
      version: "{{ __fleet_aws_template.latest_version | default(__fleet_aws_latest.version_number) | default(1) }}"
    min_size: "{{ fleet_aws_app.min }}"
    max_size: "{{ fleet_aws_app.max }}"
    # Not set otherwise, because scaling may be changing it.
    desired_capacity: "{{ fleet_aws_app.min if __fleet_aws_size | int < fleet_aws_app.min else omit }}"
    vpc_zone_identifier: >-
      {{ __fleet_aws_places | dict2items | selectattr('key', 'match', 'app ') | map(attribute='value') }}
    health_check_type: EC2
    # scale.yml chooses the host to remove, and removes it after its last request.
    suspend_processes: [AZRebalance]
    # A new template is for new hosts. Running hosts are not replaced all at once.
    replace_all_instances: false
    metrics_collection: true
    tags:
      - {freehold: "{{ __fleet_aws_name }}", propagate_at_launch: true}
      - {tier: app, propagate_at_launch: true}
    wait_for_instances: false
  vars:
    __fleet_aws_size: "{{ __fleet_aws_group.results | map(attribute='desired_capacity') | first | default(0) }}"
  register: __fleet_aws_grown
  until: __fleet_aws_grown is succeeded
  retries: 6
  delay: 10

- name: Wait for the app hosts
  freehold.platform.aws_group_wait:
    region: "{{ fleet_aws_region }}"
    name: "{{ __fleet_aws_name }}-app"
    count: "{{ fleet_aws_app.min }}"

# Hosts that started from them keep running.
- name: Remove images that no new host starts from
  amazon.aws.ec2_ami:
    image_id: "{{ item }}"
    state: absent
    delete_snapshot: true
  loop: "{{ __fleet_aws_images.images | map(attribute='image_id') | reject('eq', __fleet_aws_own_image) }}"
