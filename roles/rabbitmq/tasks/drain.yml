---
- name: Give this broker's queues and clients to the others
  ansible.builtin.import_tasks: maintain.yml
  vars: {__rabbitmq_state: drained}
