---
- name: Create or remove the host on AWS
  module_defaults:
    group/amazon.aws.aws: {region: "{{ fleet_aws_region }}"}
  delegate_to: localhost
  become: false
  block:
    # A host that is shutting down still holds its address.
    - name: Look for the host
      amazon.aws.ec2_instance_info:
        filters:
          "tag:freehold": "{{ __fleet_aws_name }}"
          "tag:Name": "{{ inventory_hostname }}"
          instance-state-name: [pending, running, shutting-down, stopping, stopped]
      register: __fleet_aws_found
      until: __fleet_aws_found.instances | selectattr('state.name', 'eq', 'shutting-down') | length == 0
      retries: 30
      delay: 10
      check_mode: false
      when: __fleet_aws_single

    - name: Look for the host's volumes
      amazon.aws.ec2_vol_info:
        filters: "{{ __fleet_aws_volume_filters }}"
      register: __fleet_aws_volumes
      when: fleet_state == 'present' and fleet_volumes | length > 0

    - name: Check the variables before the host changes
      freehold.platform.preflight:
        rules: "{{ __fleet_aws_host_rules }}"
      when: __fleet_aws_single and fleet_state == 'present'

    # It gets its address from the inventory. A stopped host is started again, a lost one is replaced.
    - name: Create, start or remove the host
      amazon.aws.ec2_instance:
        state: "{{ 'running' if fleet_state == 'present' else 'absent' }}"
        name: "{{ inventory_hostname }}"
        filters:
          "tag:freehold": "{{ __fleet_aws_name }}"
          "tag:Name": "{{ inventory_hostname }}"
          instance-state-name: [pending, running, stopping, stopped]
        image_id: "{{ fleet_aws_image }}"
        instance_type: "{{ __fleet_aws_type }}"
        key_name: "{{ __fleet_aws_name }}"
        iam_instance_profile: "{{ __fleet_aws_role }}-{{ fleet_tier }}"
        network_interfaces:
          - subnet_id: "{{ __fleet_aws_shared['__fleet_aws_places'][fleet_tier ~ ' ' ~ zone] | default('') }}"
            private_ip_address: "{{ address }}"
            groups: >-
              {{ __fleet_aws_tiers | map('extract', __fleet_aws_shared['__fleet_aws_groups'])
                 if fleet_state == 'present' else [] }}
            assign_public_ip: "{{ fleet_tier == 'edge' or not fleet_aws_nat_gateways }}"
        metadata_options: {http_tokens: required, http_endpoint: enabled, http_put_response_hop_limit: 1}
        volumes:
          - device_name: /dev/xvda
            ebs:
              volume_size: "{{ fleet_aws_disk_gb }}"
              volume_type: gp3
              encrypted: true
              kms_key_id: "{{ (__fleet_aws_shared['__fleet_aws_key'] | default({})).key_arn | default('') }}"
              delete_on_termination: true
        tags: "{{ __fleet_aws_tags | combine({'tier': __fleet_aws_tier, 'zone': zone}) }}"
        wait: true
      register: __fleet_aws_host
      when: __fleet_aws_single

    # If an earlier host of this name had volumes, this one gets them with their data. The earlier host may hold them
    # for a moment. Other tags stay, because some of them control snapshots.
    - name: Create and attach the host's volumes
      amazon.aws.ec2_vol:
        name: "{{ item.name }}"
        instance: "{{ __fleet_aws_host.instance_ids | default(['']) | first }}"
        device_name: "{{ item.device }}"
        volume_type: gp3
        volume_size: "{{ item.gb }}"
        modify_volume: true
        encrypted: true
        kms_key_id: "{{ (__fleet_aws_shared['__fleet_aws_key'] | default({})).key_arn | default('') }}"
        tags: >-
          {{ __fleet_aws_tags | combine({'host': inventory_hostname},
                                        {'snapshots': __fleet_aws_name} if fleet_aws_snapshot_days else {}) }}
        purge_tags: false
      loop: "{{ __fleet_aws_disks }}"
      loop_control:
        label: "{{ item.name }}"
      register: __fleet_aws_attached
      until: __fleet_aws_attached is succeeded
      retries: 6
      delay: 10
      when: fleet_state == 'present' and (not ansible_check_mode or __fleet_aws_host is not changed)

    - name: Forget the SSH key of an earlier host of this name
      ansible.builtin.known_hosts:
        name: "{{ inventory_hostname }}"
        path: "{{ topology_state_dir }}/known_hosts"
        state: absent
      when: __fleet_aws_single and __fleet_aws_found.instances | length == 0

    # The public address for the host's own connections belongs to its first address. The policy may need the tags to
    # allow either Elastic IP.
    - name: Tag the interface, and add the second address, to which the Elastic IP can point
      amazon.aws.ec2_eni:
        eni_id: "{{ (__fleet_aws_host.instances | first).network_interfaces[0].network_interface_id }}"
        secondary_private_ip_addresses: "{{ [fleet_aws_second_address] if __fleet_at_the_door else omit }}"
        purge_secondary_private_ip_addresses: "{{ __fleet_at_the_door }}"
        tags: "{{ __fleet_aws_tags | combine({'tier': fleet_tier, 'zone': zone}) }}"
      when:
        - fleet_tier == 'edge' and fleet_state == 'present'
        - not ansible_check_mode or __fleet_aws_host is not changed

    # The load balancer sends requests once its health check passes.
    - name: Register the edge host with the load balancer
      freehold.platform.aws_targets:
        region: "{{ fleet_aws_region }}"
        groups: "{{ fleet_aws_target_groups }}"
        instance: "{{ __fleet_aws_host.instance_ids | first }}"
      when:
        - fleet_tier == 'edge' and fleet_state == 'present' and fleet_aws_target_groups | length > 0
        - not ansible_check_mode or __fleet_aws_host is not changed

    # Unlike an address that AWS assigns, it stays when the host stops or gets the Elastic IP of the users. With NAT
    # gateways, the default quota has no room for it.
    - name: Give the edge host an Elastic IP for its own connections
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/aws/own_address.yml"
      when: fleet_tier == 'edge' and fleet_state == 'present' and not fleet_aws_nat_gateways and not ansible_check_mode

    # The Auto Scaling group created the host, and must not replace it.
    - name: Remove the host from its group and terminate it
      amazon.aws.autoscaling_instance:
        group_name: "{{ __fleet_aws_name }}-app"
        state: terminated
        instance_ids: ["{{ fleet_aws_instance }}"]
        decrement_desired_capacity: true
        wait: true
        wait_timeout: 600
      when: not __fleet_aws_single and fleet_state == 'absent'
