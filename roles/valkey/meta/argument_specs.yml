---
argument_specs:
  main:
    short_description: Two Valkey clusters, one for sessions and one as a cache, and the Valkeys of services
    options:
      valkey_sessions_memory_mb:
        description: >-
          Memory in MiB for the data of one instance of the cluster `sessions`. Each host has two instances. A full
          instance refuses writes. The default is 4 % of the data tier's part of the host's memory, or 9 % on hosts that
          only run Valkey (group C(shard)).
        type: int
        default: "{{ __valkey_instance_mb }}"
      valkey_cache_memory_mb:
        description: >-
          Memory in MiB for the data of one instance of the cluster `cache`. Each host has two instances. A full
          instance deletes the least used keys. The default is 4 % of the data tier's part of the host's memory, or 9 %
          on hosts that only run Valkey (group C(shard)).
        type: int
        default: "{{ __valkey_instance_mb }}"
      valkey_node_timeout_ms:
        description: Milliseconds without a response after which the other instances consider an instance dead.
        type: int
        default: 2000
      valkey_form_seconds:
        description: >-
          Maximum number of seconds for instances to form a cluster, and for replicas to follow their primaries.
        type: int
        default: 60
      valkey_users:
        description: >-
          Users of the services, in both clusters. Each can read and write the keys that match its patterns. It cannot
          run administrative commands or list all keys.
        type: list
        elements: dict
        default: "{{ topology_application.valkey_users | default([]) }}"
        options:
          name:
            description: Name of the user.
            type: str
            required: true
          key_patterns:
            description: Patterns of the user's keys, usually one prefix.
            type: list
            elements: str
            required: true
          password:
            description: Password of the user.
            type: str
            required: true
            no_log: true
      valkey_admin_password:
        description: Password of the user `admin`, who has all permissions.
        type: str
        default: ""
        no_log: true
      valkey_node_password:
        description: Password of the user `node`, for replication and for distributing the primaries over the hosts.
        type: str
        default: ""
        no_log: true
      valkey_monitor_password:
        description: Password of the user `monitor`, with which the exporter can read metrics and nothing else.
        type: str
        default: ""
        no_log: true
      needs_secret:
        description: The passwords for the C(needs) of all services are derived from it (docs/reference/services.md).
        type: str
        no_log: true
        default: ""
