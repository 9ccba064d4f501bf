---
# Its part of the host's memory. validate.yml adds them up.
__rabbitmq_budget_mb: "{{ rabbitmq_memory_mb }}"

# A running broker still loads Erlang files, so an upgrade of these packages would break it.
__rabbitmq_packages: [rabbitmq-server, erlang-base]
__rabbitmq_unit_files:
  - {src: unit.conf.j2, dest: /etc/systemd/system/rabbitmq-server.service.d/freehold.conf}
__rabbitmq_spread_seconds: 15
__rabbitmq_open_files: 20000
# First and last port for streams: each member of a stream listens on one of them, on all addresses. topology_access
# opens them.
__rabbitmq_stream_ports: [6000, 6100]
__rabbitmq_wal_mb: 64
# Free disk space. It is less than that at which publishers wait, so that consumers can still empty the queues.
__rabbitmq_stop_below_mb: "{{ [2 * __rabbitmq_wal_mb, rabbitmq_disk_free_limit_mb | int // 2] | min }}"
# A start copies the log.
__rabbitmq_start_from_mb: "{{ __rabbitmq_stop_below_mb | int + __rabbitmq_wal_mb }}"

# Hosts of the tier `broker` come last. So the leaders of the first queues stay in place when such hosts are added or
# removed.
__rabbitmq_added: "{{ groups['broker'] | default([]) }}"
__rabbitmq_hosts: >-
  {{ groups['rabbitmq'] | default([]) | difference(__rabbitmq_added) | sort
     + groups['rabbitmq'] | default([]) | intersect(__rabbitmq_added) | sort }}
# The brokers that a new one contacts to find the cluster. A change of this list restarts all brokers, so it lacks the
# hosts of the tier `broker`.
__rabbitmq_seeds: >-
  {{ (__rabbitmq_hosts | difference(__rabbitmq_added) | sort or __rabbitmq_hosts) | map('replace', '.', '-') }}
# Erlang refuses dots in short node names, and a node that changed to long names would lose its queues. The role base
# writes these names into /etc/hosts.
__rabbitmq_name: "{{ inventory_hostname | replace('.', '-') }}"
__rabbitmq_names: "{{ __rabbitmq_hosts | map('replace', '.', '-') }}"
__rabbitmq_addresses: "{{ dict(__rabbitmq_names | zip(__rabbitmq_hosts | map('extract', topology_addresses))) }}"
__rabbitmq_zones: "{{ __rabbitmq_hosts | map('extract', topology_zones) | list }}"
__rabbitmq_address: "{{ topology_addresses[inventory_hostname] }}"
__rabbitmq_host_memory_mb: >-
  {{ [memory_mb | int, ansible_facts['memtotal_mb'] | default(memory_mb) | int] | min }}
# This is false in a run with --limit, since the group rabbitmq_empty only has hosts of the run. So it never creates a
# cluster.
__rabbitmq_all_empty: "{{ __rabbitmq_hosts | difference(groups['rabbitmq_empty'] | default([])) | length == 0 }}"

__rabbitmq_tls:
  cacertfile: "{{ topology_ca_file }}"
  certfile: "{{ topology_pki_dir }}/rabbitmq.crt"
  keyfile: "{{ topology_pki_dir }}/rabbitmq.key"
__rabbitmq_settings:
  listeners.tcp: none
  listeners.ssl.1: "{{ __rabbitmq_address }}:{{ topology_ports.amqps }}"
  ssl_options.cacertfile: "{{ __rabbitmq_tls.cacertfile }}"
  ssl_options.certfile: "{{ __rabbitmq_tls.certfile }}"
  ssl_options.keyfile: "{{ __rabbitmq_tls.keyfile }}"
  ssl_options.versions.1: tlsv1.3
  ssl_options.versions.2: tlsv1.2
  ssl_options.verify: verify_none
  ssl_options.fail_if_no_peer_cert: "false"
  management.ssl.ip: "{{ __rabbitmq_address }}"
  management.ssl.port: "{{ topology_ports.rabbitmq_management }}"
  management.ssl.cacertfile: "{{ __rabbitmq_tls.cacertfile }}"
  management.ssl.certfile: "{{ __rabbitmq_tls.certfile }}"
  management.ssl.keyfile: "{{ __rabbitmq_tls.keyfile }}"
  management.ssl.versions.1: tlsv1.3
  management.ssl.versions.2: tlsv1.2
  management.rates_mode: none
  prometheus.ssl.ip: "{{ __rabbitmq_address }}"
  prometheus.ssl.port: "{{ topology_ports.rabbitmq_prometheus }}"
  prometheus.ssl.cacertfile: "{{ __rabbitmq_tls.cacertfile }}"
  prometheus.ssl.certfile: "{{ __rabbitmq_tls.certfile }}"
  prometheus.ssl.keyfile: "{{ __rabbitmq_tls.keyfile }}"
  prometheus.ssl.versions.1: tlsv1.3
  prometheus.ssl.versions.2: tlsv1.2
  prometheus.ssl.verify: verify_peer
  prometheus.ssl.fail_if_no_peer_cert: "true"
  cluster_formation.peer_discovery_backend: classic_config
  cluster_partition_handling: pause_minority
  net_ticktime: "{{ rabbitmq_net_tick_seconds }}"
  heartbeat: "{{ rabbitmq_heartbeat_seconds }}"
  default_queue_type: quorum
  collect_statistics_interval: 30000
  vm_memory_high_watermark.absolute: "{{ rabbitmq_memory_mb }}MiB"
  disk_free_limit.absolute: "{{ rabbitmq_disk_free_limit_mb }}MiB"
  raft.wal_max_size_bytes: "{{ __rabbitmq_wal_mb * 1048576 }}"
  log.console: "true"
  log.console.level: warning
  log.file: "false"

__rabbitmq_management:
  name: "{{ __rabbitmq_name }}"
  addresses: "{{ __rabbitmq_addresses }}"
  port: "{{ topology_ports.rabbitmq_management }}"
  user: admin
  password: "{{ rabbitmq_admin_password }}"
  ca_file: "{{ topology_ca_file }}"

__rabbitmq_vhosts: "{{ rabbitmq_vhosts + topology_needs.vhosts }}"
# `leader` is the number of a host. Numbers above the number of hosts start again at the first host.
__rabbitmq_queues: >-
  {%- set queues = [] -%}
  {%- for queue in rabbitmq_queues + topology_needs.queues -%}
  {%- set _ = queues.append({'vhost': queue.vhost, 'name': queue.name, 'type': queue.type | default('quorum'),
      'host': __rabbitmq_names[(queue.leader | int - 1) % (__rabbitmq_hosts | length)]}) -%}
  {%- endfor -%}
  {{ queues }}
__rabbitmq_spread_config:
  node: "rabbit@{{ __rabbitmq_name }}"
  address: "{{ __rabbitmq_address }}"
  port: "{{ topology_ports.rabbitmq_management }}"
  user: monitor
  password: "{{ rabbitmq_monitor_password }}"
  ca_file: "{{ topology_ca_file }}"
  vhosts: "{{ __rabbitmq_vhosts }}"
  queues: >-
    {%- set queues = [] -%}
    {%- for queue in __rabbitmq_queues if queue.type == 'quorum' -%}
    {%- set _ = queues.append({'vhost': queue.vhost, 'name': queue.name, 'node': 'rabbit@' ~ queue.host}) -%}
    {%- endfor -%}
    {{ queues }}

__rabbitmq_admin_permissions: >-
  {%- set permissions = [] -%}
  {%- for vhost in __rabbitmq_vhosts -%}
  {%- set _ = permissions.append({'vhost': vhost, 'configure': '.*', 'write': '.*', 'read': '.*'}) -%}
  {%- endfor -%}
  {{ permissions }}
# With these permissions, the user can see what a virtual host contains, but do nothing with it.
__rabbitmq_monitor_permissions: >-
  {{ __rabbitmq_admin_permissions | map('combine', {'configure': '^$', 'write': '^$', 'read': '^$'}) | list }}
__rabbitmq_users: >-
  {{ [{'name': 'admin', 'password': rabbitmq_admin_password, 'tags': ['administrator'],
       'permissions': __rabbitmq_admin_permissions},
      {'name': 'monitor', 'password': rabbitmq_monitor_password, 'tags': ['monitoring'],
       'permissions': __rabbitmq_monitor_permissions}]
     + rabbitmq_users | freehold.platform.with_spares(topology_rotation)
     + topology_needs.broker_users
       | freehold.platform.needs_users('rabbitmq', needs_secret | default(''), topology_rotation) }}
__rabbitmq_policies: >-
  {{ [{'apply-to': 'quorum_queues', 'priority': 0}] | product(rabbitmq_policies + topology_needs.policies)
     | map('combine') | list }}
__rabbitmq_quotas: >-
  {{ topology_needs.vhosts | map('community.general.dict_kv', 'vhost')
     | map('combine', {'queue_mb': rabbitmq_queue_quota_mb, 'max_queues': rabbitmq_max_queues}) }}

__rabbitmq_directories:
  - {path: /var/lib/rabbitmq, owner: rabbitmq, group: rabbitmq, mode: "0755"}
  - {path: /var/lib/rabbitmq/mnesia, owner: rabbitmq, group: rabbitmq, mode: "0750"}
__rabbitmq_files:
  - {src: rabbitmq.conf.j2, dest: /etc/rabbitmq/rabbitmq.conf, group: rabbitmq, mode: "0640"}
  - {src: rabbitmq-env.conf.j2, dest: /etc/rabbitmq/rabbitmq-env.conf}
  - {src: distribution.config.j2, dest: /etc/rabbitmq/distribution.config, group: rabbitmq, mode: "0640"}
  - {src: advanced.config.j2, dest: /etc/rabbitmq/advanced.config, group: rabbitmq, mode: "0640"}
  - {src: disk-guard.script.j2, dest: /etc/rabbitmq/disk-guard.script}
  - {copy: raft-fix.erl, dest: /etc/rabbitmq/raft-fix.erl}
  - {copy: raft-fix.script, dest: /etc/rabbitmq/raft-fix.script}
  - {copy: rejoin.script, dest: /etc/rabbitmq/rejoin.script}
  - {content: "[rabbitmq_management, rabbitmq_prometheus].\n", dest: /etc/rabbitmq/enabled_plugins}
  - content: "{{ rabbitmq_erlang_cookie }}"
    dest: /var/lib/rabbitmq/.erlang.cookie
    owner: rabbitmq
    group: rabbitmq
    mode: "0400"
    secret: true
__rabbitmq_spread_files:
  - {agent: rabbitmq, dest: /usr/local/lib/freehold/rabbitmq-spread, mode: "0755"}
  - {src: spread.service.j2, dest: /etc/systemd/system/freehold-rabbitmq-spread.service}
  - {src: spread.timer.j2, dest: /etc/systemd/system/freehold-rabbitmq-spread.timer}
  - content: "{{ __rabbitmq_spread_config | to_nice_json(sort_keys=false) }}\n"
    dest: /etc/rabbitmq/spread.json
    group: rabbitmq
    mode: "0640"
    secret: true

__rabbitmq_empty_secrets: >-
  {{ {'rabbitmq_admin_password': rabbitmq_admin_password, 'rabbitmq_monitor_password': rabbitmq_monitor_password,
      'rabbitmq_erlang_cookie': rabbitmq_erlang_cookie}
     | dict2items | rejectattr('value') | map(attribute='key') | list }}
__rabbitmq_user_names: "{{ ['admin', 'monitor', 'guest'] + rabbitmq_users | map(attribute='name') | list }}"
__rabbitmq_named_vhosts: >-
  {{ (rabbitmq_exchanges + rabbitmq_queues + rabbitmq_bindings + rabbitmq_policies
      + rabbitmq_users | map(attribute='permissions') | flatten) | map(attribute='vhost') | unique | list }}
# Names that no need can have.
__rabbitmq_taken:
  rabbitmq_vhosts: "{{ rabbitmq_vhosts }}"
  rabbitmq_users: "{{ rabbitmq_users | map(attribute='name') }}"
  RabbitMQ: [admin, monitor, guest]
__rabbitmq_clashes: "{{ topology_needs | freehold.platform.needs_clashes('rabbitmq', __rabbitmq_taken) }}"
__rabbitmq_rules:
  - that: __rabbitmq_clashes | length == 0
    msg: "services: {{ __rabbitmq_clashes | join('. ') }}. Give the need another `name`."
  - that: __rabbitmq_hosts | length not in [0, 2]
    msg: >-
      groups['rabbitmq'] must have at least 3 hosts (it has {{ __rabbitmq_hosts | length }}:
      {{ __rabbitmq_hosts | join(', ') }}). With fewer, a quorum queue does not survive the loss of a host. To try the
      platform, 1 is enough.
  - that: __rabbitmq_hosts | length is odd
    msg: >-
      groups['rabbitmq'] must have an odd number of hosts, such as 3 or 5 (it has {{ __rabbitmq_hosts | length }}:
      {{ __rabbitmq_hosts | join(', ') }}). An even number tolerates no more failures than one host less, and the
      cluster stops when the network splits it into halves.
  - that: __rabbitmq_hosts | length < 2 or __rabbitmq_zones | unique | length > 1
    msg: >-
      zone: all RabbitMQ hosts ({{ __rabbitmq_hosts | join(', ') }}) are in zone
      {{ __rabbitmq_zones | first | default('') }}. If you lose that zone, you lose the queues. Spread the hosts over
      three zones.
  - that: rabbitmq_memory_mb | int >= 192
    msg: >-
      rabbitmq_memory_mb must be at least 192 (it is {{ rabbitmq_memory_mb }} on {{ inventory_hostname }}). The broker
      needs that much without any messages.
  - that: rabbitmq_memory_mb | int <= __rabbitmq_host_memory_mb | int // 2
    msg: >-
      rabbitmq_memory_mb must be at most half of the {{ __rabbitmq_host_memory_mb }} MB of {{ inventory_hostname }} (it
      is {{ rabbitmq_memory_mb }}). Lower it or raise memory_mb.
  - that: rabbitmq_queue_quota_mb | int >= 0 and rabbitmq_max_queues | int >= 0
    msg: >-
      rabbitmq_queue_quota_mb and rabbitmq_max_queues must be 0 or more (they are {{ rabbitmq_queue_quota_mb }} and
      {{ rabbitmq_max_queues }}).
  - that: __rabbitmq_empty_secrets | length == 0
    msg: "{{ __rabbitmq_empty_secrets | join(' and ') }} is empty. {{ __topology_secret_advice }}"
  - that: rabbitmq_erlang_cookie is match('^[ -~]{0,255}$')
    msg: rabbitmq_erlang_cookie must have at most 255 characters, all ASCII. `freehold secrets` prints a new one.
  - that: rabbitmq_users | rejectattr('password') | length == 0
    msg: >-
      rabbitmq_users: no password for {{ rabbitmq_users | rejectattr('password') | map(attribute='name')
      | join(', ') }}. In the lab `freehold up` generates NAME_rabbitmq_password; elsewhere set it in
      inventories/NAME/group_vars/all/vault.yml.
  - that: __rabbitmq_user_names | unique | length == __rabbitmq_user_names | length
    msg: >-
      rabbitmq_users: names must be unique, and admin, monitor and guest are reserved (the names are
      {{ rabbitmq_users | map(attribute='name') | join(', ') }}).
  - that: __rabbitmq_named_vhosts | difference(rabbitmq_vhosts) | length == 0
    msg: >-
      rabbitmq_vhosts lacks {{ __rabbitmq_named_vhosts | difference(rabbitmq_vhosts) | sort | join(', ') }}, which a
      queue, an exchange, a binding, a policy or a permission uses. It has: {{ rabbitmq_vhosts | join(', ') }}.
  - that: rabbitmq_queues | map(attribute='leader') | map('int') | reject('ge', 1) | length == 0
    msg: >-
      rabbitmq_queues: `leader` is the number of a host and must be at least 1 (it is {{ rabbitmq_queues
      | map(attribute='leader') | map('int') | reject('ge', 1) | join(', ') }}).
