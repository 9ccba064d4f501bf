---
# AWS keeps the record: the size of the group, and the tag `state` of each instance.
- name: Add hosts, or choose hosts to remove
  module_defaults:
    group/amazon.aws.aws: {region: "{{ fleet_aws_region }}"}
  delegate_to: localhost
  become: false
  block:
    - name: List the app hosts
      amazon.aws.ec2_instance_info:
        filters: "{{ __fleet_aws_app_filters }}"
      register: __fleet_aws_before

    - name: Increase the size of the group
      amazon.aws.autoscaling_group:
        name: "{{ __fleet_aws_name }}-app"
        desired_capacity: "{{ __fleet_aws_wanted }}"
        max_size: "{{ fleet_aws_app.max }}"
        metrics_collection: true
        suspend_processes: [AZRebalance]
        wait_for_instances: false
      when: __fleet_aws_wanted | int > __fleet_aws_before.instances | length

    - name: Wait for the new hosts
      freehold.platform.aws_group_wait:
        region: "{{ fleet_aws_region }}"
        name: "{{ __fleet_aws_name }}-app"
        count: "{{ __fleet_aws_wanted }}"
      when: __fleet_aws_wanted | int > __fleet_aws_before.instances | length

    - name: List the app hosts again
      amazon.aws.ec2_instance_info:
        filters: "{{ __fleet_aws_app_filters }}"
      register: __fleet_aws_after

    - name: Tag new and departing hosts
      amazon.aws.ec2_tag:
        resource: "{{ item.key }}"
        tags: {state: "{{ item.value }}"}
      loop: "{{ __fleet_aws_resized.states | dict2items }}"

    - name: Remember the new and the departing hosts
      ansible.builtin.set_fact:
        fleet_resized: {arriving: "{{ __fleet_aws_resized.arriving }}", leaving: "{{ __fleet_aws_resized.leaving }}"}
