---
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Install the packages
  ansible.builtin.import_tasks: install.yml

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml
  when: topology_logs_hosts | length > 0

- name: Run the service
  ansible.builtin.import_tasks: service.yml
  when: topology_logs_hosts | length > 0
