---
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Install the packages
  ansible.builtin.import_tasks: install.yml
  when: topology_bgp_address | length > 0

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml
  when: topology_bgp_address | length > 0

- name: Run the service
  ansible.builtin.import_tasks: service.yml
  when: topology_bgp_address | length > 0 and not ansible_check_mode

- name: Stop the service
  ansible.builtin.import_tasks: remove.yml
  when: topology_bgp_address | length == 0
