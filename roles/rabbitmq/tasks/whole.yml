---
- name: Wait until every queue has all its members
  ansible.builtin.import_tasks: maintain.yml
  vars: {__rabbitmq_state: whole}
