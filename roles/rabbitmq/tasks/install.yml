---
# Golden images are built with this file alone, so it must not need other hosts or secrets. The unit gets its condition
# before the package is installed: a host that boots from an image must not create a cluster of its own.
- name: Keep RabbitMQ from starting until it is configured
  freehold.platform.config_files:
    files: "{{ __rabbitmq_unit_files }}"

- name: Install RabbitMQ
  freehold.platform.packages:
    names: "{{ __rabbitmq_packages }}"

- name: Check whether this broker has data, and replace an outdated Erlang cookie
  freehold.platform.rabbitmq_node:
    state: looked
    name: "{{ __rabbitmq_name }}"
    cookie: "{{ rabbitmq_erlang_cookie }}"
  register: __rabbitmq_before
