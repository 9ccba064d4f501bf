---
# Removes what ansible/aws.yml created for this inventory, and nothing else: every host with its own disk. You must
# confirm it with the inventory's name: `-e destroy=NAME`. The volumes with the data stay, unless you add
# `-e destroy_data=NAME`.
- name: Check the confirmation
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  become: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Check the name before anything changes
      freehold.platform.preflight:
        rules:
          - that: destroy | default('') == inventory_dir | basename
            msg: >-
              destroy must be the inventory's name (it is `{{ destroy | default('') }}`), because hosts and their disks
              are lost for good: -e destroy={{ inventory_dir | basename }}
          - that: destroy_data | default('') in ['', inventory_dir | basename]
            msg: >-
              destroy_data must be the inventory's name (it is `{{ destroy_data | default('') }}`), because the volumes
              with all data are lost for good: -e destroy_data={{ inventory_dir | basename }}. Leave it out to keep the
              volumes.
      run_once: true  # noqa: run-once[task]

    - name: Check that nothing keeps the network from being removed
      freehold.platform.aws_removable:
        region: "{{ fleet_aws_region }}"
        name: "freehold-{{ inventory_dir | basename }}"
      delegate_to: localhost
      run_once: true  # noqa: run-once[task]

- name: Remove the hosts
  hosts: edge:ops:data:replica:shard:broker
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  become: false
  tasks:
    - name: Remove this host
      ansible.builtin.include_role:
        name: fleet
      vars:
        fleet_state: absent

- name: Remove what the hosts shared
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  become: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Remove the group of app hosts, the network, keys and roles, and the volumes if confirmed
      ansible.builtin.include_role:
        name: fleet
        tasks_from: remove
        apply: {run_once: true}
      vars:
        fleet_keep_volumes: "{{ destroy_data | default('') == '' }}"
