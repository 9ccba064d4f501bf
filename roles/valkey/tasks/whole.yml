---
- name: Wait until Valkey's clusters are healthy
  ansible.builtin.import_tasks: maintain.yml
  vars: {__valkey_state: whole}
