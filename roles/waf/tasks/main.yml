---
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Install the packages
  ansible.builtin.import_tasks: install.yml
  when: __waf_services | length > 0

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml
  when: __waf_services | length > 0

- name: Run the service
  ansible.builtin.import_tasks: service.yml
  when: __waf_services | length > 0 and not ansible_check_mode

- name: Stop the service later, when HAProxy sends it no more requests
  ansible.builtin.group_by:
    key: unused_waf
  changed_when: false
  when: __waf_services | length == 0
