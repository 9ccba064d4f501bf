---
- name: Configure the backups for the other version
  ansible.builtin.import_tasks: main.yml

# A disaster recovery takes the version from this copy of the inventory.
- name: Copy the controller's state
  ansible.builtin.import_tasks: controller.yml

- name: Record the other version at each place, and make a full backup
  ansible.builtin.command: "{{ __backup_program }} upgrade-end"
  changed_when: true
  when: __backup_has_database
