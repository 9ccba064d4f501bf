---
# Creates the hosts of the lab, or removes them with `-e fleet_state=absent`. `--limit` selects hosts. Running hosts are
# not touched; stopped ones are started again with their disks. `freehold down` removes the whole lab, with its network
# and state.
- name: Create what all hosts of the lab share
  hosts: all
  gather_facts: false
  become: false
  tasks:
    - name: Create the state folder, the SSH key, the network and the base image
      ansible.builtin.include_role:
        name: fleet
        tasks_from: shared
      run_once: true  # noqa: run-once[task]

    - name: Reload the inventory with the network's addresses
      ansible.builtin.meta: refresh_inventory

- name: Create the hosts
  hosts: all:!fleet_leaving
  gather_facts: false
  become: false
  roles:
    - fleet
