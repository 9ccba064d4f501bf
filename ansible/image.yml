---
# Creates the golden images, from which new hosts start, with everything that the roles install, and nothing configured.
# In the lab, one image serves all hosts. On AWS, there is one for the app hosts. Run it before you add hosts. Running
# hosts are not touched. An image is kept until its roles change. The provider creates a temporary host for each image,
# the builder. The install.yml of each role runs there, while services are kept from starting.
- name: Prepare the provider
  hosts: all
  gather_facts: false
  roles:
    - role: topology
      when: fleet_provider == 'aws'
  tasks:
    - name: Create what all hosts share
      ansible.builtin.include_role:
        name: fleet
        tasks_from: shared
        apply: {run_once: true}

    - name: Reload the inventory with the network's addresses
      ansible.builtin.meta: refresh_inventory

- name: Find the images to build
  hosts: all
  gather_facts: false
  vars:
    fleet_image_roles:
      host: [base, pki, firewall, node_exporter, syslog_ng, etcd, patroni, pgbouncer, valkey, rabbitmq, podman,
             host_proxy, keycloak, jaeger, victorialogs, oauth2_proxy, registry, prometheus, alertmanager, grafana,
             autoscaler, haproxy, keepalived, swift, backup]
      app: [base, pki, firewall, node_exporter, syslog_ng, podman, host_proxy]
  tasks:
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
        address: "{{ fleet_builders.app.address }}"
        zone: "{{ fleet_builders.app.zone | default(zone) }}"
        fleet_tier: "{{ item.tier }}"
        fleet_commit_image: "{{ item.image }}"
        image_roles: "{{ item.roles }}"
      loop: "{{ fleet_missing_images }}"
      loop_control:
        label: "{{ item.image }}"

- name: Create the builders
  hosts: image_builders
  gather_facts: false
  vars:
    fleet_image: base
    memory_mb: 1024
    cpus: 2
  tasks:
    - name: Remove the builder that an interrupted run left
      ansible.builtin.include_role:
        name: fleet
      vars:
        fleet_state: absent

    - name: Create the builder
      ansible.builtin.include_role:
        name: fleet

    - name: Wait until the new host on AWS accepts connections
      ansible.builtin.wait_for_connection:
        timeout: 300
      when: fleet_provider == 'aws'

- name: Build the images
  hosts: image_builders
  strategy: free
  become: true
  gather_facts: false
  tasks:
    - name: Keep services from starting
      ansible.builtin.copy:
        content: |
          #!/bin/sh
          exit 101
        dest: /usr/sbin/policy-rc.d
        owner: root
        group: root
        mode: "0755"

    - name: Run the install step of the roles
      ansible.builtin.include_role:
        name: "{{ image_role }}"
        tasks_from: install
      loop: "{{ image_roles }}"
      loop_control:
        loop_var: image_role
      vars:
        # Builders have only Debian's sources. Hosts install another version later.
        topology_postgres_version: 17

  post_tasks:
    - name: Create the image
      ansible.builtin.include_role:
        name: fleet
        tasks_from: commit

- name: Start new hosts from the new images
  hosts: all:!image_builders
  gather_facts: false
  roles:
    - role: topology
      when: fleet_provider == 'aws'
  tasks:
    - name: Update the launch template of the app hosts on AWS
      ansible.builtin.include_role:
        name: fleet
        tasks_from: shared
        apply: {run_once: true}
      when: fleet_provider == 'aws' and fleet_missing_images | length > 0
