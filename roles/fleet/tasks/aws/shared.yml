---
- name: Check the variables before anything changes
  freehold.platform.preflight:
    rules: "{{ __fleet_aws_rules }}"

- name: Create what all hosts on AWS share
  module_defaults:
    group/amazon.aws.aws: {region: "{{ fleet_aws_region }}"}
  delegate_to: localhost
  become: false
  block:
    - name: Read the account's identity
      amazon.aws.aws_caller_info:
      register: __fleet_aws_caller

    - name: Check the quotas, the instance types and the addresses before anything is created
      freehold.platform.aws_room:
        region: "{{ fleet_aws_region }}"
        name: "{{ __fleet_aws_name }}"
        hosts: "{{ __fleet_aws_hosts }}"
        group: "{{ fleet_aws_app | combine({'places': fleet_aws_zones.values() | list}) }}"
        elastic_ips: "{{ ([topology_elastic_ip] if topology_vip else []) + __fleet_aws_ways_out }}"
        rules: "{{ __fleet_aws_access.values() | map('freehold.platform.aws_rule_count') | max }}"
        policy: "{{ __fleet_aws_boundary }}"

    # Before the network, which takes minutes: AWS needs time until a new role works everywhere.
    - name: Create the keys and the roles
      ansible.builtin.import_tasks: account.yml

    - name: Create the network
      ansible.builtin.import_tasks: network.yml

    - name: Create the bucket for backups, and schedule snapshots
      ansible.builtin.import_tasks: backups.yml

    - name: Create the controller
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/aws/controller.yml"
      when: fleet_aws_controller | length > 0

    - name: Create the group of app hosts
      ansible.builtin.import_tasks: group.yml
