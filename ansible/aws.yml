---
# Creates on AWS what an inventory with `fleet_provider: aws` describes: network, security groups, keys, roles, the
# permanent hosts, and the Auto Scaling group of the app hosts. A second run changes nothing. Once the network exists,
# `--check` shows what would be created. ansible/aws_destroy.yml removes everything again. See
# docs/reference/other-setups.md#aws.
- name: Create what all hosts on AWS share
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  become: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Create the network, the keys and the group of app hosts
      ansible.builtin.include_role:
        name: fleet
        tasks_from: shared
        apply: {run_once: true}

- name: Create the hosts
  hosts: edge:ops:data:replica:shard:broker
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  become: false
  roles:
    - role: fleet
