---
# What ansible/scale.yml asks of the provider, without what it asks of the hosts, which are none here.
- name: Record the number of hosts
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Record the number
      ansible.builtin.include_role:
        name: fleet
        tasks_from: resize.yml
      vars:
        fleet_tier: app
        fleet_hosts: "{{ app_hosts }}"
      run_once: true  # noqa: run-once[task]

    - name: Reload the inventory with the new hosts
      ansible.builtin.meta: refresh_inventory

    - name: Check that the inventory lists the changed hosts
      ansible.builtin.assert:
        that:
          - fleet_resized.arriving | difference(groups['fleet_arriving']) | length == 0
          - fleet_resized.leaving | difference(groups['fleet_leaving']) | length == 0
      run_once: true  # noqa: run-once[task]

- name: Create and remove hosts
  hosts: fleet_arriving:fleet_leaving
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Create or remove the host
      ansible.builtin.include_role:
        name: fleet
      vars:
        fleet_state: "{{ 'present' if inventory_hostname in groups['fleet_arriving'] else 'absent' }}"
        memory_mb: 128
        cpus: 1

    - name: Record that the host was added or removed
      ansible.builtin.include_role:
        name: fleet
        tasks_from: settle.yml
      vars:
        fleet_lost: false
