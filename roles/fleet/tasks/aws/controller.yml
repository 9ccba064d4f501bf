---
# The machine from which Ansible configures the hosts. It is not in the inventory. Its only way in is SSH through an
# Instance Connect Endpoint.
- name: Create the security group of the endpoint
  amazon.aws.ec2_security_group:
    name: "{{ __fleet_aws_name }}-endpoint"
    description: Instance Connect Endpoint of {{ __fleet_aws_name }}
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    rules: []
    rules_egress: [{proto: tcp, ports: [22], cidr_ip: "{{ __fleet_aws_controller.address }}/32"}]
    tags: "{{ __fleet_aws_tags }}"
  register: __fleet_aws_endpoint_wall

- name: Create the security group of the controller
  amazon.aws.ec2_security_group:
    name: "{{ __fleet_aws_name }}-controller"
    description: Controller of {{ __fleet_aws_name }}
    vpc_id: "{{ __fleet_aws_vpc.vpc.id }}"
    rules: [{proto: tcp, ports: [22], group_id: "{{ __fleet_aws_endpoint_wall.group_id }}"}]
    rules_egress: [{proto: all, cidr_ip: 0.0.0.0/0}]
    tags: "{{ __fleet_aws_tags }}"
  register: __fleet_aws_controller_wall

# A controller that is shutting down still holds its address.
- name: Look for the controller
  amazon.aws.ec2_instance_info:
    filters: >-
      {{ __fleet_aws_controller_filters
         | combine({'instance-state-name': ['pending', 'running', 'shutting-down', 'stopping', 'stopped']}) }}
  register: __fleet_aws_controllers
  until: __fleet_aws_controllers.instances | selectattr('state.name', 'eq', 'shutting-down') | length == 0
  retries: 30
  delay: 10

- name: Create or start the controller
  amazon.aws.ec2_instance:
    state: running
    name: controller
    filters: "{{ __fleet_aws_controller_filters }}"
    image_id: "{{ fleet_aws_image }}"
    # Another type would stop the machine on which this may run.
    instance_type: >-
      {{ (__fleet_aws_controllers.instances | first | default(__fleet_aws_controller)).instance_type }}
    key_name: "{{ __fleet_aws_name }}"
    iam_instance_profile: "{{ __fleet_aws_role }}-controller"
    user_data: "{{ lookup('ansible.builtin.template', 'controller-cloud-config.yml.j2') }}"
    network_interfaces:
      - subnet_id: "{{ __fleet_aws_places['controller ' ~ __fleet_aws_controller.zone] }}"
        private_ip_address: "{{ __fleet_aws_controller.address }}"
        groups: ["{{ __fleet_aws_controller_wall.group_id }}"]
        assign_public_ip: "{{ not fleet_aws_nat_gateways }}"
    metadata_options: {http_tokens: required, http_endpoint: enabled, http_put_response_hop_limit: 1}
    volumes:
      - device_name: /dev/xvda
        ebs:
          volume_size: "{{ __fleet_aws_controller.disk_gb }}"
          volume_type: gp3
          encrypted: true
          kms_key_id: "{{ __fleet_aws_key.key_arn }}"
          delete_on_termination: true
    tags: "{{ __fleet_aws_tags | combine({'tier': 'controller', 'zone': __fleet_aws_controller.zone}) }}"
    wait: true
  register: __fleet_aws_controller_host

# After the controller, because the endpoint takes any free address of the subnet.
- name: Create the Instance Connect Endpoint
  freehold.platform.aws_connect_endpoint:
    region: "{{ fleet_aws_region }}"
    name: "{{ __fleet_aws_name }}"
    subnet: "{{ __fleet_aws_places['controller ' ~ __fleet_aws_controller.zone] }}"
    group: "{{ __fleet_aws_endpoint_wall.group_id }}"

- name: Create the state folder
  ansible.builtin.file:
    path: "{{ topology_state_dir }}"
    state: directory
    mode: "0700"
  when: topology_state_dir is not directory

- name: Write the SSH configuration for the controller
  ansible.builtin.template:
    src: controller-ssh-config.j2
    dest: "{{ topology_state_dir }}/ssh_config"
    mode: "0600"
  when: not ansible_check_mode

- name: Show how to log in to the controller
  ansible.builtin.debug:
    msg: "Log in to the controller: ssh -F {{ (topology_state_dir ~ '/ssh_config') | realpath | quote }} controller"
