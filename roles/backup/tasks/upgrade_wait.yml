---
# A place refuses WAL of the old version once it knows the new one.
- name: Wait until every place has all WAL
  ansible.builtin.command: "{{ __backup_program }} upgrade-wait"
  changed_when: false
  when: __backup_has_database
