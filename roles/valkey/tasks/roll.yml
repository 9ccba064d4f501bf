---
- name: Restart this host's instances one after the other, each as a replica
  ansible.builtin.import_tasks: maintain.yml
  vars: {__valkey_state: restarted}
