---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
rabbitmq_memory_mb: "{{ [__rabbitmq_host_memory_mb | int * 25 // 100 // topology_memory_parts | int, 192] | max }}"
rabbitmq_disk_free_limit_mb: 512
rabbitmq_queue_quota_mb: "{{ topology_default_quotas.rabbitmq_queue_quota_mb }}"
rabbitmq_max_queues: 100
rabbitmq_net_tick_seconds: 10
rabbitmq_heartbeat_seconds: 10
rabbitmq_form_seconds: 180

# Virtual hosts, users and queues of the services. Each queue has a member on every host.
rabbitmq_vhosts: "{{ topology_application.rabbitmq_vhosts | default([]) }}"
rabbitmq_users: "{{ topology_application.rabbitmq_users | default([]) }}"
rabbitmq_exchanges: "{{ topology_application.rabbitmq_exchanges | default([]) }}"
rabbitmq_queues: "{{ topology_application.rabbitmq_queues | default([]) }}"
rabbitmq_bindings: "{{ topology_application.rabbitmq_bindings | default([]) }}"
rabbitmq_policies: "{{ topology_application.rabbitmq_policies | default([]) }}"

# Secrets have no default that works.
rabbitmq_admin_password: ""
rabbitmq_monitor_password: ""
rabbitmq_erlang_cookie: ""
