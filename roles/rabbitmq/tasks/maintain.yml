---
# `__rabbitmq_state` is restarted, whole, drained or revived. Each waits until every queue has all its members.
- name: Wait until the broker is {{ __rabbitmq_state }}
  freehold.platform.rabbitmq_node:
    state: "{{ __rabbitmq_state }}"
    name: "{{ __rabbitmq_management.name }}"
    addresses: "{{ __rabbitmq_management.addresses }}"
    port: "{{ __rabbitmq_management.port }}"
    user: "{{ __rabbitmq_management.user }}"
    password: "{{ __rabbitmq_management.password }}"
    ca_file: "{{ __rabbitmq_management.ca_file }}"
    vhosts: "{{ __rabbitmq_vhosts }}"
    timeout: "{{ rabbitmq_form_seconds }}"
