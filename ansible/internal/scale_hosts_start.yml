---
# For the playbooks that ansible/scale.yml runs for hosts: records their number (`scale_number`) in a tier
# (`scale_tier`), and creates new ones. Puts each host that takes part into the group scale_active, and into
# scale_arriving, scale_leaving or scale_staying. With --check, these groups are empty.
- name: Check this controller before it configures the edge, Prometheus and new hosts
  hosts: all
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    any_errors_fatal: true
    gather_facts: false
  become: true
  roles:
    - role: topology
  tasks:
    - name: Check this controller's downloads
      ansible.builtin.import_tasks: ../tasks/downloads.yml
      when: not ansible_check_mode

- name: Record the number of hosts
  hosts: all
  <<: *play
  vars:
    __scale_home: >-
      {{ {'replica': 'postgres', 'shard': 'valkey', 'broker': 'rabbitmq'}[scale_tier] | default('all') }}
  roles:
    - role: topology
  tasks:
    - name: Record the number
      ansible.builtin.include_role:
        name: fleet
        tasks_from: resize.yml
      vars:
        fleet_tier: "{{ scale_tier }}"
        fleet_hosts: "{{ scale_number }}"
      run_once: true  # noqa: run-once[task]

    - name: Reload the inventory with the new hosts
      ansible.builtin.meta: refresh_inventory

    - name: Check that the inventory lists the new hosts
      freehold.platform.preflight:
        rules:
          - that: groups[scale_tier] | default([]) | difference(groups[__scale_home] | default([])) | length == 0
            msg: >-
              The group {{ scale_tier }} must be a child of the group {{ __scale_home }}, or {{ __scale_home }} would
              not run on {{ groups[scale_tier] | default([]) | join(', ') }}. Write `{{ __scale_home }}: {children:
              {data: {}, {{ scale_tier }}: {}}}` into the inventory's hosts.yml and run the same command again.
          - that: fleet_resized.arriving | default([]) | difference(groups['fleet_arriving']) | length == 0
            msg: >-
              {{ fleet_resized.arriving | default([]) | join(', ') }} was recorded in
              {{ topology_state_dir }}/hosts.json, but this inventory reads another file. Set `folder` in its scaled.yml
              to the folder of topology_state_dir.
      when: not ansible_check_mode
      run_once: true  # noqa: run-once[task]

# One reachable host is enough. `freehold autoscale`, which follows this record, does not write it.
- name: Give the autoscaler the new number of hosts
  hosts: autoscaler
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  max_fail_percentage: 0
  roles:
    - role: topology
  tasks:
    - name: Record the number if hosts are scaled with the load
      ansible.builtin.include_role:
        name: autoscaler
        tasks_from: hosts.yml
      vars:
        autoscaler_tier: "{{ 'app' if scale_tier == 'app' else 'postgres' }}"
        autoscaler_hosts: "{{ scale_number | int + (0 if scale_tier == 'app' else __scale_data_hosts | length) }}"
        # For PostgreSQL, the record counts the data hosts too.
        __scale_data_hosts: "{{ groups['postgres'] | difference(groups['replica'] | default([])) | sort }}"
      when: not ansible_check_mode and not hosts_recorded | default(false)
        and (scale_tier == 'app' and topology_host_scaling | length > 0
        or scale_tier == 'replica' and topology_replica_scaling | length > 0)

- name: Group hosts by scaling action
  hosts: all
  <<: *play
  vars:
    # Hosts of other tiers wait for their own run: a host that is stuck there must not block a new app host.
    __scale_waits: >-
      {{ inventory_hostname in groups['fleet_arriving'] + groups['fleet_leaving']
         and fleet_tier | default('') != scale_tier }}
  tasks:
    - name: Put each host into the group of its action
      ansible.builtin.group_by:
        key: >-
          {{ 'scale_arriving' if inventory_hostname in groups['fleet_arriving']
             else 'scale_leaving' if inventory_hostname in groups['fleet_leaving'] else 'scale_staying' }}
        parents: scale_active
      when: not ansible_check_mode and not __scale_waits

- name: Create the new hosts
  hosts: scale_arriving
  <<: *play
  tasks:
    - name: Create the host
      ansible.builtin.include_role:
        name: fleet
      when: fleet_provider is defined

    - name: Wait until the new host on AWS accepts connections
      ansible.builtin.wait_for_connection:
        timeout: 300
      when: fleet_provider | default('') == 'aws'

- name: Prepare the roles
  hosts: scale_active
  <<: *play
  tasks:
    - name: Compute the variables that all roles share
      ansible.builtin.include_role:
        name: topology
        tasks_from: shared
        apply: {run_once: true}
        # site.yml has checked the variables.
        rolespec_validate: false

- name: Install the platform on the new hosts
  hosts: scale_arriving
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: true
  gather_subset: ["!all", "!min", distribution, dns, hardware, platform, virtual]
  any_errors_fatal: true
  roles:
    - role: base
    - role: pki
    - role: firewall
