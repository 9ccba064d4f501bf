---
- name: Look for the host's own Elastic IP
  amazon.aws.ec2_eip_info:
    filters: {"tag:freehold": "{{ __fleet_aws_name }}", "tag:Name": "{{ __fleet_aws_name }}-{{ inventory_hostname }}"}
  register: __fleet_aws_own

- name: Allocate the host's own Elastic IP
  amazon.aws.ec2_eip:
    in_vpc: true
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_name ~ '-' ~ inventory_hostname}) }}"
  register: __fleet_aws_allocated
  when: __fleet_aws_own.addresses | length == 0

# AWS may not know a new address everywhere yet.
- name: Point the host's own Elastic IP to its first address
  amazon.aws.ec2_eip:
    in_vpc: true
    public_ip: "{{ (__fleet_aws_own.addresses | first | default(__fleet_aws_allocated)).public_ip }}"
    device_id: "{{ __fleet_aws_host.instance_ids | first }}"
    private_ip_address: "{{ address }}"
    allow_reassociation: true
  register: __fleet_aws_pointed
  until: __fleet_aws_pointed is succeeded
  retries: 3
  delay: 5
  when: __fleet_aws_own.addresses | map(attribute='instance_id', default='') != __fleet_aws_host.instance_ids
