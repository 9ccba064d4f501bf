---
# The information that roles have about other hosts. A role that needs it names this role in meta/main.yml, which runs
# no tasks. Addresses come from the inventory (`address`), not from facts, so that a play limited to one host still
# knows all of them. meta/variables.yml describes each variable.
topology_addresses: >-
  {{ dict(groups['all'] | zip(groups['all'] | map('extract', hostvars, 'address'))) }}
topology_zones: >-
  {{ dict(groups['all'] | zip(groups['all'] | map('extract', hostvars, 'zone'))) }}
# Ports of the hosts' SSH servers, as Ansible reaches them.
topology_ssh_ports: >-
  {{ dict(groups['all']
     | zip(groups['all'] | map('extract', hostvars, 'ansible_port') | map('default', 22) | map('int'))) }}
topology_domain: freehold.internal
topology_prometheus_name: "prometheus.{{ topology_domain }}"
# Name in the certificates of Grafana, which Prometheus accepts for queries.
topology_grafana_name: "grafana.{{ topology_domain }}"
topology_autoscaler_name: "autoscaler.{{ topology_domain }}"
topology_exporter_web_file: /etc/prometheus/exporter-web.yml
topology_vip: ""
topology_dns_zone: ""
topology_dns_seconds: 10
topology_bgp_address: ""
topology_elastic_ip: "freehold-{{ inventory_dir | basename }}-edge"
topology_url: "https://{{ topology_vip }}"
topology_issuer: "{{ topology_url }}/auth/realms/freehold"
topology_operators_url: >-
  https://{{ topology_url | urlsplit('hostname') }}:{{ (topology_ports | freehold.platform.with_ports).operators }}
topology_operators_port: >-
  {{ (topology_ports | freehold.platform.with_ports).operators | int
     if topology_operators_url | urlsplit('hostname') == topology_url | urlsplit('hostname') else 0 }}

topology_state_dir: ""

topology_pki_dir: /etc/freehold/pki
topology_ca_file: "{{ topology_pki_dir }}/ca.crt"
topology_certificate_days: 90
topology_certificate_renew_days: 30
topology_certificate_ahead_days: 3650

# Networks of each tier. The firewalls allow these, so that a new host inside them needs no change on the others.
# Hosts of the group `standby` count as app hosts. These tiers can be empty, and add to the data hosts:
# - `replica`: read replicas of PostgreSQL
# - `shard`: hosts with a part of Valkey's keys
# - `broker`: RabbitMQ brokers
topology_tiers: [edge, app, data, ops, replica, shard, broker]
topology_tier_networks: "{{ topology_own_addresses }}"
topology_own_addresses: >-
  {{ dict(topology_tiers
     | zip(topology_tiers | map('extract', {'replica': [], 'shard': [], 'broker': []}
           | combine(groups, {'app': (groups['app'] + groups['standby'] | default([])) | unique}))
     | map('map', 'extract', topology_addresses) | map('map', 'regex_replace', '$', '/32')))
     | combine({'edge': [topology_vip ~ '/32'] if topology_vip else []}, list_merge='append') }}
topology_architecture: x86_64
topology_download_architecture: "{{ 'arm64' if topology_architecture == 'aarch64' else 'amd64' }}"
# On AWS, the virtual IP only marks the host that has the Elastic IP.
topology_is_public: >-
  {{ {'aws': true, 'lab': false}.get(fleet_provider | default(''), topology_vip is not
     freehold.platform.in_any_network(['10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16'])) }}
topology_ipv6: "{{ topology_is_public }}"
topology_ssh_from_anywhere: "{{ topology_controller_networks | length == 0 }}"
topology_controller_networks: []
topology_trusted_proxies: []
topology_operators: []
topology_people: "{{ topology_operators | freehold.platform.operators }}"
topology_deploy_keys: []
topology_deploy_rights: >-
  {{ topology_deploy_keys | freehold.platform.deploy_key_rights(topology_services, topology_compose_projects)
     if topology_deploy_keys else {} }}
topology_deploy_networks: []
topology_jump_hosts: >-
  {{ [ansible_ssh_args | default(''), ansible_ssh_common_args | default(''),
      ansible_ssh_extra_args | default('')] | freehold.platform.jump_hosts(topology_addresses, hostvars) }}

# All ports of the platform. freehold/model/components.py has their defaults, and the lists that follow from them.
topology_ports: "{{ {} | freehold.platform.with_ports }}"
topology_components: "{{ topology_ports | freehold.platform.components }}"

topology_host_proxy_metrics: >-
  {{ dict(groups['all'] | product([topology_ports.haproxy_metrics]))
     | combine(dict(groups['edge'] | default([])
                    | product([topology_ports.host_proxy_metrics | default(8406)]))) }}

# On an edge host, HAProxy passes some requests through other programs. It finds their sockets in this folder, which is
# its root, and they return the requests to its own socket there, inner.sock.
topology_edge_sockets: /var/lib/haproxy

topology_memory_parts: "{{ [['app', 'data', 'ops'] | intersect(group_names) | length, 1] | max }}"

topology_certificate_ports: >-
  {{ topology_components.certificate_ports
     | combine({'host_proxy': [topology_host_proxy_metrics[inventory_hostname]]}) }}

topology_access: "{{ topology_platform_access }}"
topology_platform_access: >-
  {{ topology_ports | freehold.platform.firewall_rows(topology_ssh_ports[inventory_hostname]) }}

topology_optional_access: "{{ topology_components.optional_access }}"
topology_calls: >-
  {{ services | freehold.platform.with_compose(topology_compose_projects, topology_application)
     | select('mapping') | map(attribute='calls', default='') | select | length > 0 }}
topology_published: {}
topology_tcp: >-
  {{ services | freehold.platform.with_compose(topology_compose_projects, topology_application)
     | freehold.platform.edge_tcp(topology_published, topology_access, topology_ports) }}
topology_all_access: >-
  {%- set rows = topology_access + topology_tcp.access -%}
  {%- for row in topology_optional_access
        if 'with' not in row
        or lookup('ansible.builtin.vars', row.with, default='') | string | lower
           not in ['', '0', 'false', 'no', 'off', 'none', '[]', '{}'] -%}
  {%- set _ = rows.append(row) -%}
  {%- endfor -%}
  {{ rows }}

# Targets that containers can connect to, by their names for `egress`:
# - `gateway`: the gateway of the service's own network, where the host proxy listens
# - `tiers`: the hosts of these tiers
# - `resolvers`: the name servers in topology_resolvers, over TCP and UDP
# - `internet`: all addresses except private ones and those of the platform
# - `public`: the same on all ports, over TCP and UDP, and the platform's own site
topology_endpoints: "{{ topology_components.endpoints }}"

topology_resolvers: "{{ (ansible_facts['dns'] | default({})).nameservers | default([]) }}"

topology_grafana_hosts: >-
  {{ groups['grafana'] | default([]) | sort
     if query('ansible.builtin.fileglob', topology_state_dir ~ '/artifacts/grafana_*') else [] }}

# Services that roles run directly on hosts, on loopback. The host proxy forwards requests from the edge to them, as it
# does to replicas of services. Keycloak's forms get more time: they hash a password, and cannot be sent again.
topology_host_services: >-
  {{ [{'name': 'identity', 'hosts': 'identity', 'port': 8080,
       'health': '/auth/health/ready', 'health_port': 9000, 'metrics': '/auth/metrics',
       'routes': [{'path': topology_issuer | urlsplit('path') ~ '/', 'timeout_ms': 10000, 'retry_timeouts': true},
                  {'path': topology_issuer | urlsplit('path') ~ '/login-actions/', 'timeout_ms': 25000},
                  {'path': '/auth/resources/', 'timeout_ms': 5000, 'retry_timeouts': true}]}]
     + ([{'name': 'grafana', 'hosts': 'grafana', 'port': 3000,
          'health': '/grafana/api/health', 'health_port': 3000, 'sticky': true,
          'routes': [{'path': '/grafana', 'timeout_ms': 30000}]}] if topology_grafana_hosts else [])
     + ([{'name': 'logs', 'hosts': 'logs', 'port': 4180, 'health': '/ping', 'health_port': 4180,
          'routes': [{'path': '/select/vmui', 'timeout_ms': 35000},
                     {'path': '/select/logsql/', 'timeout_ms': 35000},
                     {'path': '/select/oauth2/', 'timeout_ms': 35000}]}]
        if topology_log_search_hosts else []) }}

topology_jaeger_hosts: >-
  {{ groups['jaeger'] | default([]) | sort
     if query('ansible.builtin.fileglob', topology_state_dir ~ '/artifacts/jaeger-*') else [] }}

topology_logs_hosts: >-
  {{ groups['logs'] | default([]) | sort
     if query('ansible.builtin.fileglob', topology_state_dir ~ '/artifacts/victoria-logs-*') else [] }}

topology_log_search_hosts: >-
  {{ topology_logs_hosts if query('ansible.builtin.fileglob', topology_state_dir ~ '/artifacts/oauth2-proxy-*')
  and oauth2_proxy_client_secret | default('') and oauth2_proxy_cookie_secret | default('') else [] }}

topology_buckets: "{{ topology_application.topology_buckets | default([]) }}"

topology_cached_buckets: {}

topology_all_buckets: "{{ topology_buckets + topology_needs.buckets }}"

topology_bucket_keys: >-
  {{ topology_all_buckets | freehold.platform.bucket_keys(swift_secret | default('')) }}

topology_storage_hosts: >-
  {{ groups['postgres'] | default([]) | difference(groups['replica'] | default([])) | sort
     if swift_secret | default('') and 'storage' in topology_ports else [] }}

# A recovery has none, because it does not know its data yet. The next converge compares them with that data.
topology_default_quotas: "{{ groups | freehold.platform.default_quotas(hostvars, recover | default(false) | bool) }}"

topology_postgres_version: 17

topology_backup_hosts: "{{ topology_storage_hosts if backup_passphrase | default('') else [] }}"

topology_runs_without: []

topology_traces_ratio: 0.01

# Stores for traces and logs, which listen on loopback. The host proxy accepts requests for them on the same port of the
# host's address: only those in `takes`, and only with a certificate of these units (OU). It gives their metrics to the
# Prometheus servers.
topology_stores:
  - name: jaeger
    hosts: "{{ topology_jaeger_hosts }}"
    port: "{{ topology_ports.traces }}"
    health: /status
    health_port: 13133
    metrics_port: 8888
    takes:
      - {method: POST, path: /v1/traces, units: [host_proxy]}
  - name: victorialogs
    hosts: "{{ topology_logs_hosts }}"
    port: "{{ topology_ports.victorialogs }}"
    health: /health
    health_port: "{{ topology_ports.victorialogs }}"
    metrics_port: "{{ topology_ports.victorialogs }}"
    takes:
      - {method: POST, path: /insert/jsonline, units: [syslog_ng]}
      - {method: GET, path: /select/logsql/, units: [prometheus]}

topology_service_network_prefix: 10.89
topology_service_bridge_prefix: svc-

topology_rotation: {}

# First image of each service, REPOSITORY@sha256:..., by the name of the repository. In the lab, they were just built.
# ansible/deploy.yml records later images in etcd.
topology_service_images: {}

# What an application adds to the lists of the roles, as in app/platform.yml. meta/main.yml chooses the default.
topology_application: "{{ __application_default }}"
services: "{{ topology_application.services | default([]) }}"
topology_compose_services: {}
topology_compose_key: ""
topology_compose_keys_previous: []
topology_compose_projects: >-
  {{ topology_compose_services
     | freehold.platform.compose_projects([topology_compose_key] + topology_compose_keys_previous,
                                          is_lab=lab_name is defined) }}
topology_entries: >-
  {{ services | freehold.platform.with_compose(topology_compose_projects, topology_application)
     | freehold.platform.numbered(topology_state_dir) }}
topology_services: >-
  {{ topology_entries | freehold.platform.complete_services(topology_application.other_keys | default({})) }}
external: {}
topology_needs: "{{ topology_entries | freehold.platform.all_needs(topology_url, external) }}"
topology_unused_stores: >-
  {{ topology_services
     | freehold.platform.unused_stores(topology_published, groups, hostvars, topology_application) }}
# Stores that are not started, because nothing has used them yet. tasks/idle_stores.yml finds them.
topology_idle_stores: []

topology_own_valkeys: "{{ topology_needs | freehold.platform.own_valkeys(topology_ports) }}"
topology_valkey_hosts: >-
  {{ groups['valkey'] | default([]) | difference(groups['shard'] | default([])) | sort
     or groups['valkey'] | default([]) | difference(groups['fleet_added'] | default([])) | sort }}

# Policies for app hosts and for read replicas of PostgreSQL, whose number then follows the load
# (docs/deploy/scaling.md).
# The keys are those of `scaling` of a service. If empty, the number changes only with ansible/scale.yml.
topology_host_scaling: {}
topology_replica_scaling: {}
topology_host_policies: >-
  {{ topology_host_scaling | freehold.platform.host_policies(topology_services, groups, 'app')
     + topology_replica_scaling | freehold.platform.host_policies(topology_services, groups, 'postgres') }}
