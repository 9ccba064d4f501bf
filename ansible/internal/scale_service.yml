---
# For ansible/scale.yml: changes the number of replicas of a service.
- name: Find the service's hosts
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    __scale_policy: >-
      {{ topology_services | freehold.platform.scaling_policies
         | selectattr('name', 'eq', service | default('')) | first | default({}) }}
  roles:
    - role: topology
  tasks:
    - name: Find the service's hosts
      ansible.builtin.group_by:
        key: >-
          {{ 'scale_targets' if inventory_hostname in groups[__scale_policy.hosts | default('')] | default([])
             else 'scale_others' }}

- name: Scale the service
  hosts: scale_targets
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - name: Record the number of replicas, then start or stop replicas
      ansible.builtin.include_role:
        name: service
        tasks_from: scale.yml
