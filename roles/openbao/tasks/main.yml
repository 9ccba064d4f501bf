---
- name: Check the variables before anything changes
  ansible.builtin.import_tasks: preflight.yml

- name: Install the program
  ansible.builtin.import_tasks: install.yml
  when: __openbao_is_needed

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml
  when: __openbao_is_needed

- name: Run the service
  ansible.builtin.import_tasks: service.yml
  when: __openbao_is_needed and not ansible_check_mode

- name: Remove the service when no other one needs it
  ansible.builtin.import_tasks: remove.yml
  when: not __openbao_is_needed
