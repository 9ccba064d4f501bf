---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
valkey_sessions_memory_mb: "{{ __valkey_instance_mb }}"
valkey_cache_memory_mb: "{{ __valkey_instance_mb }}"
valkey_node_timeout_ms: 2000
valkey_form_seconds: 60
valkey_users: "{{ topology_application.valkey_users | default([]) }}"

# Secrets have no default that works.
valkey_admin_password: ""
valkey_node_password: ""
valkey_monitor_password: ""
needs_secret: ""
