---
- name: Look for security groups
  amazon.aws.ec2_security_group_info:
    filters: {vpc-id: "{{ __fleet_aws_net.id }}", "tag:freehold": "{{ __fleet_aws_name }}"}
  register: __fleet_aws_walls

# Its security group is created before it, and removed after it.
- name: Remove the Instance Connect Endpoint
  freehold.platform.aws_connect_endpoint:
    region: "{{ fleet_aws_region }}"
    name: "{{ __fleet_aws_name }}"
    state: absent
  when: __fleet_aws_name ~ '-endpoint' in __fleet_aws_walls.security_groups | map(attribute='group_name')

- name: Look for NAT gateways
  amazon.aws.ec2_vpc_nat_gateway_info:
    filters: {vpc-id: "{{ __fleet_aws_net.id }}", state: [pending, available]}
  register: __fleet_aws_found

- name: Remove NAT gateways and their addresses
  amazon.aws.ec2_vpc_nat_gateway:
    nat_gateway_id: "{{ item.nat_gateway_id }}"
    state: absent
    release_eip: true
    wait: true
  loop: "{{ __fleet_aws_found.result }}"
  loop_control:
    label: "{{ item.nat_gateway_id }}"

- name: Look for route tables
  amazon.aws.ec2_vpc_route_table_info:
    filters: {vpc-id: "{{ __fleet_aws_net.id }}", "tag:freehold": "{{ __fleet_aws_name }}"}
  register: __fleet_aws_tables

- name: Look for subnets
  amazon.aws.ec2_vpc_subnet_info:
    filters: {vpc-id: "{{ __fleet_aws_net.id }}"}
  register: __fleet_aws_lots

- name: Remove the reservations of addresses
  freehold.platform.aws_reserved_addresses:
    region: "{{ fleet_aws_region }}"
    vpc: "{{ __fleet_aws_net.id }}"
    state: absent

- name: Remove subnets
  amazon.aws.ec2_vpc_subnet:
    vpc_id: "{{ __fleet_aws_net.id }}"
    cidr: "{{ item.cidr_block }}"
    state: absent
  loop: "{{ __fleet_aws_lots.subnets }}"
  loop_control:
    label: "{{ item.cidr_block }}"

- name: Remove route tables
  amazon.aws.ec2_vpc_route_table:
    vpc_id: "{{ __fleet_aws_net.id }}"
    lookup: id
    route_table_id: "{{ item.route_table_id }}"
    state: absent
  loop: "{{ __fleet_aws_tables.route_tables }}"
  loop_control:
    label: "{{ item.route_table_id }}"

- name: Remove the Internet gateway
  amazon.aws.ec2_vpc_igw:
    vpc_id: "{{ __fleet_aws_net.id }}"
    state: absent

# The rules go first, because they refer to the other groups.
- name: Remove the rules of the security groups
  amazon.aws.ec2_security_group:
    name: "{{ item.group_name }}"
    description: "{{ item.description }}"
    vpc_id: "{{ __fleet_aws_net.id }}"
    rules: []
    rules_egress: []
  loop: "{{ __fleet_aws_walls.security_groups }}"
  loop_control:
    label: "{{ item.group_name }}"

- name: Remove the security groups
  amazon.aws.ec2_security_group:
    group_id: "{{ item.group_id }}"
    state: absent
  loop: "{{ __fleet_aws_walls.security_groups }}"
  loop_control:
    label: "{{ item.group_name }}"

- name: Remove the VPC
  amazon.aws.ec2_vpc_net:
    vpc_id: "{{ __fleet_aws_net.id }}"
    state: absent
