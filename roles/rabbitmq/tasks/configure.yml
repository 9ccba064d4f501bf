---
- name: Create the certificate for RabbitMQ
  freehold.platform.certificate:
    name: rabbitmq
    group: rabbitmq
    names: ["rabbitmq.{{ topology_domain }}", "{{ __rabbitmq_name }}"]
    reload: [sh, -c, "! systemctl is-active --quiet rabbitmq-server || rabbitmqctl eval 'ssl:clear_pem_cache().'"]
  tags: [certificates]
  notify: Reload the certificates in RabbitMQ

- name: Group the brokers by whether they have data
  ansible.builtin.group_by:
    key: "rabbitmq_{{ 'kept' if __rabbitmq_before.data else 'empty' }}"
  changed_when: false

- name: Configure RabbitMQ
  freehold.platform.config_files:
    directories: "{{ __rabbitmq_directories }}"
    files: "{{ __rabbitmq_files + __rabbitmq_spread_files }}"
  register: __rabbitmq_written
  notify: Schedule a rolling restart of RabbitMQ

- name: Report the quotas of queues to Prometheus
  freehold.platform.config_files:
    files: [{src: quotas.prom.j2, dest: /var/lib/prometheus/node-exporter/rabbitmq.prom}]
