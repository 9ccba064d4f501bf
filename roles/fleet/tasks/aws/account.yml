---
# The encryption key of the disks, the hosts' permissions on AWS, Ansible's SSH key, and the users' Elastic IP.
- name: Create the encryption key for disks
  amazon.aws.kms_key:
    alias: "{{ __fleet_aws_name }}"
    description: Disks of {{ __fleet_aws_name }}
    enable_key_rotation: true
    policy: "{{ __fleet_aws_key_policy | to_json }}"
    tags: "{{ __fleet_aws_tags }}"
  register: __fleet_aws_key

- name: Create an IAM role for the hosts of each tier, and for the controller
  amazon.aws.iam_role:
    name: "{{ __fleet_aws_role }}-{{ item }}"
    assume_role_policy_document: "{{ __fleet_aws_trust | to_json }}"
    boundary: "{{ __fleet_aws_boundary or omit }}"
    # The module cannot do both.
    create_instance_profile: "{{ not fleet_aws_policy }}"
    managed_policies: "{{ [__fleet_aws_boundary] if item == 'controller' else [] }}"
    tags: "{{ __fleet_aws_tags }}"
  loop: "{{ __fleet_aws_profiles }}"

- name: Create the instance profiles of roles with a boundary
  amazon.aws.iam_instance_profile:
    name: "{{ __fleet_aws_role }}-{{ item }}"
    role: "{{ __fleet_aws_role }}-{{ item }}"
  loop: "{{ __fleet_aws_profiles if fleet_aws_policy else [] }}"

- name: Import Ansible's SSH key
  amazon.aws.ec2_key:
    name: "{{ __fleet_aws_name }}"
    key_material: "{{ lookup('ansible.builtin.file', fleet_aws_public_key_file) }}"
    tags: "{{ __fleet_aws_tags }}"

- name: Look for the Elastic IP of the users
  amazon.aws.ec2_eip_info:
    filters: {"tag:freehold": "{{ __fleet_aws_name }}", "tag:Name": "{{ topology_elastic_ip }}"}
  register: __fleet_aws_doors

# The edge hosts decide where it points (role keepalived).
- name: Allocate the Elastic IP of the users
  amazon.aws.ec2_eip:
    in_vpc: true
    tags: "{{ __fleet_aws_tags | combine({'Name': topology_elastic_ip}) }}"
  register: __fleet_aws_door
  when: topology_vip | length > 0 and __fleet_aws_doors.addresses | length == 0

- name: Allow edge hosts to move this Elastic IP and no other
  amazon.aws.iam_policy:
    iam_type: role
    iam_name: "{{ __fleet_aws_role }}-edge"
    policy_name: elastic-ip
    policy_json: "{{ __fleet_aws_door_policy | to_json }}"
  when: topology_vip | length > 0
