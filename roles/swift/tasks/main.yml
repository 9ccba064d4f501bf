---
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Run Swift on the hosts that store buckets
  when: inventory_hostname in topology_storage_hosts
  block:
    - name: Install the packages
      ansible.builtin.import_tasks: install.yml

    - name: Write the configuration
      ansible.builtin.import_tasks: configure.yml

    - name: Run the service
      ansible.builtin.import_tasks: service.yml
