---
- name: Let this broker take clients again
  ansible.builtin.import_tasks: maintain.yml
  vars: {__rabbitmq_state: revived}
