---
# site.yml runs service.yml at its end, because a backup needs all other parts.
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Install the packages
  ansible.builtin.import_tasks: install.yml
  when: __backup_is_here

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml
  when: __backup_is_here
