---
- name: Restart this broker when the others can do without it
  ansible.builtin.import_tasks: maintain.yml
  vars: {__rabbitmq_state: restarted}
