---
# WAL of the abandoned version would block the queues.
- name: Empty the queues of WAL
  ansible.builtin.command: "{{ __backup_program }} upgrade-abandon"
  changed_when: true
  when: __backup_has_database
