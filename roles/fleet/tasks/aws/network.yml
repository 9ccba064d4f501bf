---
# A VPC for this environment, over all its zones. Edge hosts have public addresses. All other hosts reach the Internet
# through the NAT gateway of their zone, or have public addresses too if there are no gateways.
- name: Create the VPC
  amazon.aws.ec2_vpc_net:
    name: "{{ __fleet_aws_name }}"
    cidr_block: "{{ fleet_aws_network }}"
    tags: "{{ __fleet_aws_tags }}"
  register: __fleet_aws_vpc

# NAT gateways and their addresses get their tags only when they are created. Existing gateways are found by their VPC.
- name: Look for NAT gateways
  amazon.aws.ec2_vpc_nat_gateway_info:
    filters: {vpc-id: "{{ __fleet_aws_vpc.vpc.id }}", state: [pending, available]}
  register: __fleet_aws_gates

- name: Check that no host loses its way to the Internet
  freehold.platform.preflight:
    rules: "{{ __fleet_aws_network_rules }}"

- name: Create the Internet gateway
  amazon.aws.ec2_vpc_igw:
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_name}) }}"
  register: __fleet_aws_igw

- name: Create a subnet for each tier in each zone
  amazon.aws.ec2_vpc_subnet:
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    cidr: "{{ item.network }}"
    az: "{{ item.place }}"
    map_public: "{{ item.tier == 'app' and not fleet_aws_nat_gateways }}"
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_lot, 'tier': item.tier, 'zone': item.zone}) }}"
  loop: "{{ __fleet_aws_subnets }}"
  loop_control:
    label: "{{ item.tier }} {{ item.zone }}"
  vars:
    __fleet_aws_lot: "{{ [__fleet_aws_name, item.tier, item.zone] | join('-') }}"
  register: __fleet_aws_made

# With four zones, the virtual IP is in a subnet too.
- name: Reserve the fixed addresses
  freehold.platform.aws_reserved_addresses:
    region: "{{ fleet_aws_region }}"
    vpc: "{{ __fleet_aws_vpc.vpc.id }}"
    addresses: >-
      {{ (__fleet_aws_hosts | map(attribute='addresses') | flatten + [topology_vip]
          + (fleet_builders | default({})).values() | map(attribute='address') | list) | select }}

- name: Allocate an address for each missing NAT gateway
  amazon.aws.ec2_eip:
    in_vpc: true
    reuse_existing_ip_allowed: true
    tag_name: Name
    tag_value: "{{ __fleet_aws_name }}-{{ item.item.zone }}"
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_name ~ '-' ~ item.item.zone}) }}"
  loop: "{{ __fleet_aws_missing }}"
  loop_control:
    label: "{{ item.item.zone }}"
  register: __fleet_aws_addresses

- name: Create the missing NAT gateways
  amazon.aws.ec2_vpc_nat_gateway:
    subnet_id: "{{ item.item.subnet.id }}"
    allocation_id: "{{ item.allocation_id }}"
    if_exist_do_not_create: true
    wait: true
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_name ~ '-' ~ item.item.item.zone}) }}"
  loop: "{{ __fleet_aws_addresses.results }}"
  loop_control:
    label: "{{ item.item.item.zone }}"
  register: __fleet_aws_ways

- name: Create the routes of the hosts with public addresses
  amazon.aws.ec2_vpc_route_table:
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_name ~ '-public'}) }}"
    subnets: >-
      {{ __fleet_aws_made.results | selectattr('item.tier', 'in', __fleet_aws_public_tiers)
          | map(attribute='subnet.id') }}
    routes:
      - {dest: 0.0.0.0/0, gateway_id: "{{ __fleet_aws_igw.gateway_id }}"}
    purge_routes: false
    # Users add the subnets of their load balancer.
    purge_subnets: false

- name: Create the routes of the private hosts in each zone
  amazon.aws.ec2_vpc_route_table:
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    tags: "{{ __fleet_aws_tags | combine({'Name': __fleet_aws_name ~ '-' ~ item.item.zone}) }}"
    subnets: >-
      {{ __fleet_aws_made.results | selectattr('item.zone', 'eq', item.item.zone)
          | rejectattr('item.tier', 'eq', 'edge') | map(attribute='subnet.id') }}
    routes:
      - dest: 0.0.0.0/0
        gateway_id: "{{ __fleet_aws_gateways[item.subnet.id] }}"
    # Routes to networks that are connected to this one belong to their owner.
    purge_routes: false
    purge_subnets: false
  loop: "{{ __fleet_aws_made.results | selectattr('item.tier', 'eq', 'edge') if fleet_aws_nat_gateways else [] }}"
  loop_control:
    label: "{{ item.item.zone }}"
  vars:
    __fleet_aws_all: "{{ __fleet_aws_gates.result + (__fleet_aws_ways.results | default([])) }}"
    __fleet_aws_gateways: "{{ __fleet_aws_all | items2dict('subnet_id', 'nat_gateway_id') }}"

# Without rules at first, because the rules refer to the other groups.
- name: Create a security group for each tier
  amazon.aws.ec2_security_group:
    name: "{{ __fleet_aws_name }}-{{ item }}"
    description: "{{ item }} hosts of {{ __fleet_aws_name }}"
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    rules_egress: [{proto: all, cidr_ip: 0.0.0.0/0}]
    purge_rules: false
    tags: "{{ __fleet_aws_tags | combine({'tier': item}) }}"
  loop: "{{ topology_tiers }}"
  register: __fleet_aws_walls

- name: Allow the connections of the access matrix and no others
  amazon.aws.ec2_security_group:
    name: "{{ __fleet_aws_name }}-{{ item }}"
    description: "{{ item }} hosts of {{ __fleet_aws_name }}"
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    rules: "{{ __fleet_aws_access[item] }}"
    rules_egress: [{proto: all, cidr_ip: 0.0.0.0/0}]
    tags: "{{ __fleet_aws_tags | combine({'tier': item}) }}"
  loop: "{{ topology_tiers }}"

- name: Remember the subnets and the security groups
  ansible.builtin.set_fact:
    __fleet_aws_places: "{{ dict(__fleet_aws_names | zip(__fleet_aws_made.results | map(attribute='subnet.id'))) }}"
    __fleet_aws_groups: "{{ __fleet_aws_walls.results | items2dict('item', 'group_id') }}"
  vars:
    __fleet_aws_lots: "{{ __fleet_aws_made.results | map(attribute='item') }}"
    __fleet_aws_names: >-
      {{ __fleet_aws_lots | map(attribute='tier') | zip(__fleet_aws_lots | map(attribute='zone')) | map('join', ' ') }}
