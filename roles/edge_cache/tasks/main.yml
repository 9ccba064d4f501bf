---
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Install the packages
  ansible.builtin.import_tasks: install.yml
  when: __edge_cache_is_needed

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml
  when: __edge_cache_is_needed

- name: Run the service
  ansible.builtin.import_tasks: service.yml
  when: __edge_cache_is_needed and not ansible_check_mode

- name: Stop the service later, when HAProxy sends it no more requests
  ansible.builtin.group_by:
    key: unused_edge_cache
  changed_when: false
  when: not __edge_cache_is_needed
