---
__host_proxy_packages: [haproxy, socat]

__host_proxy_certificate: "{{ topology_pki_dir }}/host_proxy.pem"
__host_proxy_config: /etc/host-proxy/haproxy.cfg
__host_proxy_run: /run/host-proxy
__host_proxy_socket: "{{ __host_proxy_run }}/admin.sock"
# Until all other proxies have noticed a drain. They check Keycloak every five seconds.
__host_proxy_announce_seconds: "{{ 6 if __host_proxy_host_services else 2 }}"
__host_proxy_state: "{{ __host_proxy_run }}/server-state"
__host_proxy_started: "{{ __host_proxy_run }}/started"
# Exists while the service takes over from another one.
# A replica or another program on this host may take this long to answer a health check.
__host_proxy_check_seconds: 5
# After a start, the health checks need this long to find out which replicas are down.
__host_proxy_start_seconds: "{{ __host_proxy_check_seconds + 2 }}"

# The organizational unit (OU) of a certificate is the name of the role that requested it.
__host_proxy_edge_units: [haproxy]
__host_proxy_registry_readers: [podman, images]

# Matches a path with the segment . or .. in any spelling. Such a path can leave the prefix with which it begins.
__host_proxy_dot_segment: '(?:[/\\]|%2f|%5c)(?:\.|%2e){1,2}(?:$|[/\\;]|%2f|%5c|%3b|%00)'

# The registry listens on loopback only.
__host_proxy_registry: 127.0.0.1:5000
__host_proxy_registry_metrics_port: 5001
__host_proxy_is_registry: "{{ 'registry' in group_names }}"
__host_proxy_services: >-
  {{ topology_services | selectattr('hosts', 'in', group_names) | sort(attribute='number') }}
__host_proxy_web: "{{ __host_proxy_services | selectattr('kind', 'eq', 'web') }}"
__host_proxy_entrances: "{{ __host_proxy_web | map('freehold.platform.entrances') | flatten }}"
# Each request of a standard route has its own connection from an edge host. They must leave room for other routes.
__host_proxy_standard_connections: >-
  {{ host_proxy_max_connections | int * groups['edge'] | default([]) | length
     if __host_proxy_entrances | selectattr('standard') | list else 0 }}
__host_proxy_published: "{{ topology_tcp.entries | selectattr('hosts', 'in', group_names) }}"
__host_proxy_published_backends: "{{ __host_proxy_published | map(attribute='backend') }}"
__host_proxy_publishes_postgres: "{{ __host_proxy_published_backends | select('match', 'postgres-') | length > 0 }}"
__host_proxy_callers: "{{ __host_proxy_services | selectattr('callees') }}"
__host_proxy_called: "{{ __host_proxy_services | selectattr('is_called') }}"
__host_proxy_callees: >-
  {{ topology_services | selectattr('is_called') | sort(attribute='number')
     | selectattr('name', 'in', __host_proxy_callers | map(attribute='calls') | map('dict2items') | flatten
                                | map(attribute='value')) }}
__host_proxy_await_replica: /usr/local/lib/freehold/await-replica.lua
# How long a call waits while no host has a ready replica. A singleton needs half of it to move.
__host_proxy_call_wait_seconds: 60
__host_proxy_measured: "{{ __host_proxy_services | selectattr('metrics') }}"
__host_proxy_databases: "{{ groups['postgres'] | default([]) | sort }}"
# Read replicas never become the primary.
__host_proxy_primaries: "{{ __host_proxy_databases | difference(groups['replica'] | default([])) | sort }}"
# Gateways of the networks whose services may access PostgreSQL. These addresses exist only while a container runs, so
# HAProxy binds to them with `transparent`.
__host_proxy_gateways: >-
  {{ __host_proxy_services | selectattr('egress', 'contains', 'postgres')
     | map(attribute='number')
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1') }}
# While the bridge of a service is missing, the default route would send requests for its replicas to another machine.
# With these routes, they fail at once. The route of the bridge itself has a better metric. systemd-networkd removes
# routes that it does not know, except those of the protocol `kernel`.
__host_proxy_routes: >-
  {{ topology_services | map(attribute='number') | sort
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.0/24 metric 4294967295 proto kernel') }}
# Services that roles run directly on this host, without containers.
__host_proxy_host_services: "{{ topology_host_services | selectattr('hosts', 'in', group_names) }}"
__host_proxy_identity: "{{ topology_host_services | selectattr('name', 'eq', 'identity') | first }}"
__host_proxy_is_identity: "{{ __host_proxy_identity.hosts in group_names }}"
__host_proxy_hold: /usr/local/lib/freehold/hold.lua
__host_proxy_holding: >-
  {{ __host_proxy_keycloaks.results | default([]) | selectattr('ready', 'defined') | selectattr('ready')
     | map(attribute='item') }}
__host_proxy_identity_gateways: >-
  {{ __host_proxy_services | selectattr('egress', 'contains', 'identity')
     | map(attribute='number')
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1') }}

__host_proxy_encrypts: "{{ 'identity' in group_names and topology_needs.used_by.encryption | length > 0 }}"
__host_proxy_encryption_gateways: >-
  {{ __host_proxy_services | selectattr('egress', 'contains', 'encryption')
     | map(attribute='number')
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1') }}

__host_proxy_amqp_gateways: >-
  {{ __host_proxy_services | selectattr('egress', 'contains', 'rabbitmq_proxy')
     | map(attribute='number')
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1') }}

# Loopback is for the backups of volumes, also for the last one of a volume that leaves this host.
__host_proxy_storage_gateways: >-
  {{ __host_proxy_services | selectattr('egress', 'contains', 'storage')
     | map(attribute='number')
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1')
     + (['127.0.0.1'] if topology_needs.used_by.volume and 'app' in group_names else []) }}

# Stores to which this proxy logs in for the containers, the program that does it, and the passwords of the Valkeys.
__host_proxy_trusted: >-
  {{ topology_needs | freehold.platform.trusted_stores(__host_proxy_services, topology_service_network_prefix) }}
__host_proxy_logins: /usr/local/lib/freehold/trusted.lua
__host_proxy_passwords: /etc/host-proxy/passwords.map
__host_proxy_trusted_files:
  - {copy: trusted.lua, dest: "{{ __host_proxy_logins }}"}
  - content: "{{ __host_proxy_trusted | freehold.platform.trusted_passwords(needs_secret, topology_rotation) }}"
    dest: "{{ __host_proxy_passwords }}"
    mode: "0600"
    secret: true

# Stores for traces and logs on this host, and the one for traces wherever it is.
__host_proxy_stores: "{{ topology_stores | selectattr('hosts', 'contains', inventory_hostname) }}"
__host_proxy_traces: "{{ topology_stores | selectattr('name', 'eq', 'jaeger') | first }}"
__host_proxy_traces_gateways: >-
  {{ __host_proxy_services | selectattr('egress', 'contains', 'traces')
     | map(attribute='number')
     | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1') }}

# Where Grafana reads the logs and traces of its host, and the port of Jaeger's query API.
__host_proxy_grafana_port: "{{ topology_ports.grafana_sources | default(15428) }}"
__host_proxy_jaeger_query_port: 16686

# Metrics that other programs serve only on loopback.
__host_proxy_figures: >-
  {{ __host_proxy_stores + (__host_proxy_host_services | selectattr('metrics', 'defined'))
     + ([{'name': 'registry', 'metrics_port': __host_proxy_registry_metrics_port}] if __host_proxy_is_registry else [])
     + ([{'name': 'autoscaler', 'metrics_port': topology_ports.autoscaler}] if 'autoscaler' in group_names else [])
     + ([{'name': 'replicas', 'metrics_port': topology_ports.replicas},
         {'name': 'replica-targets', 'metrics_port': topology_ports.replicas, 'metrics': '/targets'}]
        if __host_proxy_services else []) }}

__host_proxy_save_state: /usr/local/lib/freehold/save-proxy-state
__host_proxy_files:
  - {agent: host.server_state, dest: "{{ __host_proxy_save_state }}", mode: "0755"}
  - {copy: hold.lua, dest: "{{ __host_proxy_hold }}"}
  - {copy: await-replica.lua, dest: "{{ __host_proxy_await_replica }}"}
  - {src: withdraw.j2, dest: /usr/local/lib/freehold/withdraw, mode: "0755"}
  - {src: host-proxy.service.j2, dest: /etc/systemd/system/host-proxy.service}
  - src: haproxy.cfg.j2
    dest: "{{ __host_proxy_config }}"
    group: haproxy
    mode: "0640"
    validate: haproxy -c -f %s

# The edge and this proxy find a service by its name.
__host_proxy_taken_names: >-
  {{ topology_services | selectattr('kind', 'eq', 'web') | map(attribute='name')
     | intersect(topology_host_services | map(attribute='name')) | sort }}
__host_proxy_rules:
  - that: __host_proxy_taken_names | length == 0
    msg: >-
      services: the platform uses the name {{ __host_proxy_taken_names | join(', ') }} for its own pages. Give the
      service another name.
  - that: >-
      topology_operators_url.endswith(':' ~ topology_operators_port) if topology_operators_port
      else topology_operators_url is match('https://[a-z0-9-]+([.][a-z0-9-]+)*(:[0-9]+)?\Z')
    msg: >-
      topology_operators_url must be an address such as https://ops.example.com, in lowercase and without a path (it is
      {{ topology_operators_url }}). With the name of the site, it must have the port
      {{ (topology_ports | freehold.platform.with_ports).operators }}.
  - that: topology_tcp.problems | length == 0
    msg: "Published ports: {{ topology_tcp.problems | join('. ') }}."
  - that: topology_storage_hosts | length > 0 or __host_proxy_storage_gateways | length == 0
    msg: >-
      services: a service has the egress storage, needs a bucket or has a volume, but no host stores buckets. Set
      swift_secret (docs/deploy/files.md#buckets).
  - that: "'amqps_out' in topology_ports or __host_proxy_amqp_gateways | length == 0"
    msg: "topology_ports must have `amqps_out: 15471` for services that need RabbitMQ."
  - that: "'valkey_out' in topology_ports or topology_own_valkeys | length == 0"
    msg: "topology_ports must have `valkey_out: 15479` for services that need Valkey."
  - that: "['openbao', 'encryption_out'] is subset(topology_ports) or not topology_needs.used_by.encryption"
    msg: "topology_ports must have `openbao: 8200` and `encryption_out: 15482` for services that need encryption."
  - that: groups['identity'] | default([]) | length > 0 or not topology_needs.used_by.encryption
    msg: The group identity is empty or missing. Its hosts run OpenBao for services that need encryption.
  - that: groups['postgres'] | default([]) | length > 0
    msg: >-
      The group postgres is empty or missing. The host proxy of {{ inventory_hostname }} connects services to its hosts.
  - that: host_proxy_replica_slots >= 1 and host_proxy_replica_slots <= 9
    msg: >-
      host_proxy_replica_slots must be between 1 and 9 (it is {{ host_proxy_replica_slots }}).
