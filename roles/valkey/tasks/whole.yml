---
- name: Wait until Valkey's clusters are healthy
  ansible.builtin.import_tasks: maintain.yml
  vars: {__valkey_state: whole}

- name: Wait until the services' Valkeys can lose a host
  ansible.builtin.import_tasks: own.yml
  vars: {__valkey_state: whole}
  when: __valkey_own | length > 0
