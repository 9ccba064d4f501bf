---
# For the playbooks that ansible/scale.yml runs for hosts: updates Prometheus and removes the departing hosts.
- name: Update the list of hosts in Prometheus
  hosts: prometheus:&scale_staying
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - name: Find the stores that need not run
      ansible.builtin.import_role: {name: topology, tasks_from: idle_stores}

    - name: Configure Prometheus
      ansible.builtin.include_role:
        name: prometheus
        tasks_from: configure.yml

- name: Remove the departing hosts
  hosts: scale_leaving
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove the host
      ansible.builtin.include_role:
        name: fleet
      vars:
        fleet_state: absent
        # The host is no longer in the groups that set these.
        memory_mb: 128
        cpus: 1
      when: fleet_provider is defined and inventory_hostname not in groups['standby'] | default([])

- name: Record the completed changes
  hosts: scale_arriving:scale_leaving
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record that the host was added or removed
      ansible.builtin.include_role:
        name: fleet
        tasks_from: settle.yml
      vars:
        fleet_lost: "{{ __scale_silent is defined and inventory_hostname in groups['standby'] | default([]) }}"
