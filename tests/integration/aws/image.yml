---
# What ansible/image.yml asks of the provider, without what it asks of the builder, which nobody reaches here.
- name: Find the image to build
  hosts: all
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Create what all hosts on AWS share
      ansible.builtin.include_role:
        name: fleet
        tasks_from: shared
        apply: {run_once: true}

    - name: Look for missing images
      ansible.builtin.include_role:
        name: fleet
        tasks_from: images
        apply: {run_once: true}

    - name: Add a builder for each missing image to the inventory
      ansible.builtin.add_host:
        name: "build-{{ item.tier }}"
        groups: image_builders
        # An added host has none by itself, and variables of its groups may use it.
        inventory_dir: "{{ inventory_dir }}"
        address: "{{ fleet_builders[item.tier].address }}"
        zone: "{{ fleet_builders[item.tier].zone }}"
        fleet_tier: "{{ item.tier }}"
        fleet_commit_image: "{{ item.image }}"
      loop: "{{ fleet_missing_images }}"

- name: Create the image on the builder
  hosts: image_builders
  gather_facts: false
  any_errors_fatal: true
  vars:
    memory_mb: 1024
    cpus: 2
  tasks:
    - name: Create the builder
      ansible.builtin.include_role:
        name: fleet

    - name: Create the image
      ansible.builtin.include_role:
        name: fleet
        tasks_from: aws/image

- name: Start new hosts from the new image
  hosts: all:!image_builders
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Update the launch template of the app hosts
      ansible.builtin.include_role:
        name: fleet
        tasks_from: shared
        apply: {run_once: true}
