---
# Its part of the host's memory. validate.yml adds them up.
__prometheus_budget_mb: "{{ memory_mb | int // 4 // topology_memory_parts | int }}"

__prometheus_packages: [prometheus, prometheus-blackbox-exporter]
__prometheus_dir: /etc/prometheus
__prometheus_web_file: "{{ __prometheus_dir }}/prometheus-web.yml"
__prometheus_targets_file: "{{ __prometheus_dir }}/targets/services.json"
__prometheus_address: "{{ topology_addresses[inventory_hostname] }}"
__prometheus_duration: '^([0-9]+(ms|[smhdwy]))+$'

# Hosts that are being removed.
__prometheus_leaving: "{{ groups['fleet_leaving'] | default([]) | difference(groups['standby'] | default([])) | sort }}"

# The scrape jobs: the hosts of these groups, at this port, or through their host proxies if there is none. `drop`
# matches metrics that nothing uses. With `keep`, only matching metrics are stored.
__prometheus_go: go_.+|promhttp_.+
__prometheus_jobs:
  - {name: node, groups: [all], port: "{{ topology_ports.node_exporter }}", drop: "{{ __prometheus_go }}"}
  - name: haproxy
    groups: [edge]
    port: "{{ topology_ports.haproxy_metrics }}"
    params: "{{ __prometheus_haproxy }}"
    keep: "{{ __prometheus_haproxy_keep }}"
  - name: host_proxy
    groups: "{{ topology_components.groups.host_proxy }}"
    params: "{{ __prometheus_haproxy }}"
    keep: "{{ __prometheus_haproxy_keep }}"
  - name: etcd
    groups: [etcd]
    port: "{{ topology_ports.etcd_client }}"
    drop: "{{ __prometheus_go }}|grpc_.+|etcd_debugging_.+|etcd_mvcc_.+_total|os_fd_.+|etcd_snap_.+"
  - {name: patroni, groups: [postgres], port: "{{ topology_ports.patroni }}", drop: "{{ __prometheus_go }}"}
  - {name: rabbitmq, groups: [rabbitmq], port: "{{ topology_ports.rabbitmq_prometheus }}", drop: erlang_.+}
  - name: rabbitmq_queues
    groups: [rabbitmq]
    port: "{{ topology_ports.rabbitmq_prometheus }}"
    path: /metrics/detailed
    params: {family: [queue_coarse_metrics, queue_metrics, ra_metrics]}
    keep: ".+_(consumers|messages(_bytes|_ready|_unacked)?|reductions_total|last_applied_index|term_total)"
  - name: postgres
    groups: [postgres]
    port: "{{ topology_ports.postgres_exporter }}"
    keep: "{{ __prometheus_postgres_keep }}"
  - name: pgbouncer
    groups: [postgres]
    port: "{{ topology_ports.pgbouncer_exporter }}"
    keep: "{{ __prometheus_pgbouncer_keep }}"
  - name: prometheus
    groups: [prometheus]
    port: "{{ topology_ports.prometheus }}"
    drop: "{{ __prometheus_go }}|prometheus_http_.+"
  - name: alertmanager
    groups: [alertmanager]
    port: "{{ topology_ports.alertmanager }}"
    drop: "{{ __prometheus_go }}|alertmanager_http_.+"
  - name: keycloak
    groups: [identity]
    path: /identity
    keep: agroal_(active|available|awaiting)_count|jvm_memory_(max|used)_bytes|vendor_cluster_size
  - name: registry
    groups: [registry]
    path: /registry
    keep: registry_http_requests_total
  # The scaling policies use these, so they are scraped every two seconds.
  - name: replicas
    groups: "{{ topology_services | map(attribute='hosts') | unique }}"
    path: /replicas
    interval: "{{ __prometheus_scaling_interval }}"
    keep: freehold_.+
  - name: autoscaler
    groups: [autoscaler]
    path: /autoscaler
    interval: "{{ __prometheus_scaling_interval }}"
    keep: freehold_.+
  # Jaeger and VictoriaLogs are optional, so these lists of hosts may be empty.
  - name: jaeger
    groups: []
    hosts: "{{ topology_jaeger_hosts }}"
    path: /jaeger
    keep: jaeger_storage_badger_size_bytes_lsm|otelcol_(exporter_.+|receiver_.+|process_(cpu_seconds_total|memory_rss_bytes))
  - name: victorialogs
    groups: []
    hosts: "{{ topology_logs_hosts }}"
    path: /victorialogs
    keep: "vl_({{ __prometheus_victorialogs | join('|') }})|process_(cpu_seconds_total|resident_memory_bytes)"
__prometheus_victorialogs:
  - (bytes|rows)_ingested_total
  - data_size_bytes
  - free_disk_space_bytes
  - http_errors_total
  - rows_dropped_total
  - storage_is_read_only
  - too_long_lines_skipped_total
# HAProxy has a hundred metrics for each server, and servers for replicas that do not run. It sends only these.
__prometheus_haproxy:
  scope: [global, frontend, backend, server]
  no-maint: [""]
  metrics: ["{{ __prometheus_haproxy_names | join(',') }}"]
__prometheus_haproxy_keep: "{{ __prometheus_haproxy_names | join('|') }}"
__prometheus_haproxy_names: >-
  {{ ['haproxy_frontend_http_requests_total', 'haproxy_backend_responses_denied_total',
      'haproxy_backend_http_cache_hits_total', 'haproxy_frontend_limit_sessions']
     + (['haproxy_process_'] | product(__prometheus_haproxy_process) | map('join') | list)
     + (['haproxy_frontend_', 'haproxy_backend_', 'haproxy_server_'] | product(__prometheus_haproxy_figures)
        | map('join') | list) }}
__prometheus_haproxy_process: [current_connections, idle_time_percent, max_connections, uptime_seconds]
__prometheus_haproxy_figures:
  - bytes_in_total
  - bytes_out_total
  - check_up_down_changes_total
  - connection_errors_total
  - current_queue
  - current_sessions
  - http_responses_total
  - queue_time_average_seconds
  - redispatch_warnings_total
  - response_errors_total
  - response_time_average_seconds
  - retry_warnings_total
  - status
  - total_time_average_seconds

__prometheus_postgres_keep: pg_({{ __prometheus_postgres_figures | join('|') }})
__prometheus_postgres_figures:
  - database_size_bytes
  - database_wraparound_age_datfrozenxid_seconds
  - locks_count
  - long_running_transactions_oldest_timestamp_seconds
  - settings_max_connections
  - stat_activity_count
  - stat_bgwriter_.+_total
  - stat_database_(blks_hit|blks_read|deadlocks|temp_bytes|tup_(deleted|inserted|returned|updated)|xact_commit|xact_rollback)
  - stat_statements_(calls_total|seconds_total)
  - stat_user_tables_(n_dead_tup|n_live_tup|size_bytes)
  - up
__prometheus_pgbouncer_keep: pgbouncer_({{ __prometheus_pgbouncer_figures | join('|') }})
__prometheus_pgbouncer_figures:
  - config_max_client_connections
  - databases_(current|max)_connections
  - pools_(client_(active|waiting)_connections|client_maxwait_seconds|server_(active|idle)_connections)
  - stats_(client_wait_seconds_total|queries_duration_seconds_total|queries_pooled_total|sql_transactions_pooled_total)
  - up
  - used_clients
# The exporter of each host reports all Valkey instances there.
__prometheus_valkey_keep: redis_({{ __prometheus_valkey_figures | join('|') }})
__prometheus_valkey_figures:
  - cluster_(enabled|slots_ok|state)
  - commands_processed_total
  - connected_(clients|slaves)
  - cpu_(sys|user)_seconds_total
  - db_keys
  - (evicted|expired)_keys_total
  - instance_info
  - keyspace_(hits|misses)_total
  - latency_percentiles_usec
  - master_link_up
  - mem_fragmentation_ratio
  - memory_(max|used)_bytes
  - net_(input|output)_bytes_total
  - rejected_connections_total
  - slowlog_length
  - up
  - uptime_in_seconds
__prometheus_valkey_instances: >-
  {%- set found = [] -%}
  {%- for host in groups['valkey'] | default([]) | sort if 'valkey' not in topology_idle_stores -%}
  {%- for cluster, port in {'sessions': topology_ports.valkey_sessions,
                            'cache': topology_ports.valkey_cache}.items() -%}
  {%- for number in range(2) -%}
  {%- set _ = found.append({'targets': [topology_addresses[host] ~ ':' ~ topology_ports.valkey_exporter],
      'labels': {'__param_target': 'rediss://' ~ topology_addresses[host] ~ ':' ~ (port | int + number),
                 'instance': host, 'zone': topology_zones[host], 'cluster': cluster,
                 'port': (port | int + number) | string}}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {%- endfor -%}
  {%- for own, host in topology_own_valkeys | product(topology_valkey_hosts) -%}
  {%- for kind, port in [('cache' if own.evict else 'store', own.port), ('sentinel', own.sentinel_port)] -%}
  {%- set _ = found.append({'targets': [topology_addresses[host] ~ ':' ~ topology_ports.valkey_exporter],
      'labels': {'__param_target': 'rediss://' ~ topology_addresses[host] ~ ':' ~ port,
                 'instance': host, 'zone': topology_zones[host], 'cluster': kind ~ '-' ~ own.name,
                 'port': port | string}}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ found }}

__prometheus_scaling_interval: 2s
__prometheus_scaled: "{{ topology_services | freehold.platform.scaling_policies }}"
# A host counts as dead when none of its services has answered for this long.
__prometheus_dead_seconds: 120
# Services whose replicas come and go. Their hosts report themselves which replicas they run.
__prometheus_moving: "{{ __prometheus_scaled + topology_services | selectattr('singleton') }}"
__prometheus_scaled_hosts: >-
  {{ __prometheus_moving | map(attribute='hosts') | unique | map('extract', groups) | flatten | unique | sort }}

# All other replicas, through the proxy of their host. Prometheus reloads this file whenever it changes.
__prometheus_service_targets: >-
  {%- set targets = [] -%}
  {%- for service in topology_services if service.metrics and not (service.scaling or service.singleton) -%}
  {%- for host in groups[service.hosts] | default([]) | sort -%}
  {%- for replica in range(1, service.replicas + 1) -%}
  {%- set _ = targets.append({'targets': [topology_addresses[host] ~ ':' ~ topology_host_proxy_metrics[host]],
      'labels': {'__metrics_path__': '/services/' ~ service.name ~ '/' ~ replica, 'service': service.name,
                 'replica': replica | string, 'instance': host, 'zone': topology_zones[host]}}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ targets }}

__prometheus_rule_files: [hosts, backups, data, edge, elasticity, services, stores, vip, watch]
__prometheus_more_rules: >-
  {{ [role_path | dirname] | product(topology_application.prometheus_rule_files | default([])) | map('path_join') }}
__prometheus_files: >-
  {{ __prometheus_rule_entries
     + [{'src': 'scaling.yml.j2', 'dest': __prometheus_dir ~ '/rules/scaling.yml',
         'validate': 'promtool check rules %s'},
        {'src': 'web.yml.j2', 'dest': __prometheus_web_file, 'group': 'prometheus', 'mode': '0640'},
        {'src': 'default.j2', 'dest': '/etc/default/prometheus'},
        {'src': 'blackbox.yml.j2', 'dest': __prometheus_blackbox_file},
        {'src': 'blackbox.j2', 'dest': '/etc/default/prometheus-blackbox-exporter'},
        {'content': __prometheus_service_targets | to_nice_json, 'dest': __prometheus_targets_file},
        {'src': 'prometheus.yml.j2', 'dest': __prometheus_dir ~ '/prometheus.yml',
         'group': 'prometheus', 'mode': '0640', 'validate': 'promtool check config --syntax-only %s'}] }}
__prometheus_rule_entries: >-
  {%- set files = [] -%}
  {%- for name in __prometheus_rule_files if name != 'vip' or topology_vip -%}
  {%- set _ = files.append({'copy': 'rules/' ~ name ~ '.yml', 'dest': __prometheus_dir ~ '/rules/' ~ name ~ '.yml',
                            'validate': 'promtool check rules %s'}) -%}
  {%- endfor -%}
  {%- for path in __prometheus_more_rules + prometheus_rule_files -%}
  {%- set name = path | basename if path in __prometheus_more_rules else 'own-' ~ loop.revindex ~ '.yml' -%}
  {%- set _ = files.append({'copy': path, 'dest': __prometheus_dir ~ '/rules/' ~ name,
                            'validate': 'promtool check rules %s'}) -%}
  {%- endfor -%}
  {{ files }}
# Changes of the command line need a restart. Prometheus reloads the targets and its TLS settings by itself.
__prometheus_restarted: [/etc/default/prometheus]
__prometheus_blackbox_file: "{{ __prometheus_dir }}/blackbox.yml"
__prometheus_blackbox_restarted: [/etc/default/prometheus-blackbox-exporter, "{{ __prometheus_blackbox_file }}"]
__prometheus_read_anyway: >-
  {{ [__prometheus_targets_file, __prometheus_web_file] + __prometheus_blackbox_restarted }}

__prometheus_rules:
  - that: prometheus_rule_files | select('abs') | select('file') | length == prometheus_rule_files | length
    msg: "prometheus_rule_files must have absolute paths of files (it has {{ prometheus_rule_files | join(', ') }})."
  - that: >-
      prometheus_scrape_interval is match(__prometheus_duration)
      and prometheus_retention_time is match(__prometheus_duration)
    msg: >-
      prometheus_scrape_interval and prometheus_retention_time must be durations such as 15s or 30d (they are
      {{ prometheus_scrape_interval }} and {{ prometheus_retention_time }}).
  - that: prometheus_grafana_url == '' or prometheus_grafana_url is match('^https?://.*[^/]$')
    msg: >-
      prometheus_grafana_url must be a URL such as https://grafana.example.com, without a slash at the end (it is
      {{ prometheus_grafana_url }}).
  - that: prometheus_probes | reject('match', '^https://[^/]') | length == 0
    msg: >-
      prometheus_probes: every URL must start with https:// and a host name (not {{ prometheus_probes
      | reject('match', '^https://[^/]') | join(', ') }}).
  - that: prometheus_retention_size is match('^[0-9]+(MB|GB|TB)$')
    msg: "prometheus_retention_size must be a size such as 512MB or 20GB (it is {{ prometheus_retention_size }})."
