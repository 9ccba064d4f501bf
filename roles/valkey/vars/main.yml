---
# Its part of the host's memory. validate.yml adds them up.
__valkey_budget_mb: "{{ __valkey_wanted_mb | int + __valkey_own_mb | int }}"

__valkey_packages: [prometheus-redis-exporter, valkey-server, valkey-tools]
__valkey_target: freehold-valkey.target
__valkey_spread_seconds: 15
__valkey_load_command: /usr/local/lib/freehold/valkey-load-certificate
__valkey_password_file: /etc/freehold/valkey-admin-password
__valkey_open_files: 20000
# Memory that an instance needs in addition to its data: for the program, and for buffers of clients and replicas.
__valkey_overhead_mb: 24

__valkey_hosts: "{{ groups['valkey'] | default([]) | sort }}"
__valkey_zones: "{{ dict(__valkey_hosts | zip(__valkey_hosts | map('extract', topology_zones))) }}"
__valkey_address: "{{ topology_addresses[inventory_hostname] }}"
__valkey_host_memory_mb: >-
  {{ [memory_mb | int, ansible_facts['memtotal_mb'] | default(memory_mb) | int] | min }}
# Percentage of the host's memory for the data of one instance. It is higher on hosts that only run Valkey.
__valkey_percent: "{{ 9 if 'shard' in group_names else 4 }}"
__valkey_instance_mb: >-
  {{ __valkey_host_memory_mb | int * __valkey_percent | int // 100 // topology_memory_parts | int }}
__valkey_wanted_mb: >-
  {{ 2 * (valkey_sessions_memory_mb | int + valkey_cache_memory_mb | int + 2 * __valkey_overhead_mb) }}

# Each cluster has two instances per host: on the port in topology_ports and on the next one.
__valkey_ports:
  sessions: "{{ [topology_ports.valkey_sessions | int, topology_ports.valkey_sessions | int + 1] }}"
  cache: "{{ [topology_ports.valkey_cache | int, topology_ports.valkey_cache | int + 1] }}"
__valkey_instances:
  - {cluster: sessions, name: sessions-1, port: "{{ __valkey_ports.sessions[0] }}"}
  - {cluster: sessions, name: sessions-2, port: "{{ __valkey_ports.sessions[1] }}"}
  - {cluster: cache, name: cache-1, port: "{{ __valkey_ports.cache[0] }}"}
  - {cluster: cache, name: cache-2, port: "{{ __valkey_ports.cache[1] }}"}

__valkey_settings_tls:
  bind: "{{ __valkey_address }}"
  protected-mode: "no"
  port: "0"
  tls-cert-file: "{{ topology_pki_dir }}/valkey.crt"
  tls-key-file: "{{ topology_pki_dir }}/valkey.key"
  tls-ca-cert-file: "{{ topology_ca_file }}"
  tls-auth-clients: optional
  tls-protocols: TLSv1.2 TLSv1.3
  tls-replication: "yes"
__valkey_settings_common: "{{ __valkey_settings_tls | combine(__valkey_settings_cluster) }}"
__valkey_settings_cluster:
  tls-cluster: "yes"
  aclfile: /etc/valkey/users.acl
  primaryuser: node
  primaryauth: "{{ valkey_node_password }}"
  cluster-enabled: "yes"
  cluster-announce-ip: "{{ __valkey_address }}"
  cluster-node-timeout: "{{ valkey_node_timeout_ms }}"
  cluster-require-full-coverage: "no"
  # The role distributes replicas over the zones. Valkey would ignore the zones.
  cluster-allow-replica-migration: "no"
  repl-diskless-sync-delay: "0"
  repl-backlog-size: "16777216"
  tcp-keepalive: "60"
  activerehashing: "no"
  logfile: ""
__valkey_settings:
  sessions:
    maxmemory: "{{ valkey_sessions_memory_mb | int * 1048576 }}"
    maxmemory-policy: noeviction
    appendonly: "yes"
    appendfsync: everysec
    save: ""
  cache:
    maxmemory: "{{ valkey_cache_memory_mb | int * 1048576 }}"
    maxmemory-policy: allkeys-lfu
    appendonly: "no"
    save: ""
    # The cache never writes to disk, not even for a replica's first copy. A replica may take over even if its data is
    # old.
    repl-diskless-load: flush-before-load
    cluster-replica-validity-factor: "0"

# Commands of the user `node`, for the instances and for valkey-spread.
__valkey_node_commands: >-
  +psync +replconf +ping +info +cluster|nodes +cluster|info +cluster|myid +cluster|failover +cluster|replicate
# Commands of the user `monitor`, for the exporter: only metrics. Keys and settings are excluded, as one setting is a
# password.
__valkey_monitor_commands: >-
  +ping +info +client|setname +cluster|info +latency|latest +latency|histogram +slowlog|len +slowlog|get
__valkey_service_commands: >-
  +@read +@write +@connection +@transaction -@dangerous -@admin -scan -randomkey +wait +command +readonly +readwrite
  +asking +cluster|slots +cluster|shards +cluster|nodes +cluster|info +cluster|myid +cluster|keyslot

__valkey_runtime: >-
  {%- set instances = [] -%}
  {%- for item in __valkey_instances -%}
  {%- set _ = instances.append({'unit': 'valkey-server@' ~ item.name, 'address': __valkey_address, 'port': item.port,
      'settings': __valkey_settings_common | combine(__valkey_settings[item.cluster])}) -%}
  {%- endfor -%}
  {{ instances }}

__valkey_login:
  user: admin
  password: "{{ valkey_admin_password }}"
  ca_file: "{{ topology_ca_file }}"
__valkey_spread_config:
  address: "{{ __valkey_address }}"
  zones: "{{ dict(__valkey_hosts | map('extract', topology_addresses) | zip(__valkey_zones.values())) }}"
  clusters: "{{ __valkey_ports }}"
  user: node
  password: "{{ valkey_node_password }}"
  ca_file: "{{ topology_ca_file }}"

__valkey_instance_files: >-
  {%- set files = [] -%}
  {%- for item in __valkey_instances -%}
  {%- set _ = files.append({'src': 'instance.conf.j2', 'dest': '/etc/valkey/valkey-' ~ item.name ~ '.conf',
      'owner': 'valkey', 'group': 'valkey', 'mode': '0640', 'secret': true,
      'vars': {'instance': item, 'settings': __valkey_settings_common | combine(__valkey_settings[item.cluster])}}) -%}
  {%- endfor -%}
  {{ files }}
__valkey_spread_command: /usr/local/lib/freehold/valkey-spread
__valkey_trim_command: /usr/local/lib/freehold/valkey-trim-log
__valkey_align_command: /usr/local/lib/freehold/valkey-align-shards
__valkey_files:
  - {agent: valkey.align_shards, dest: "{{ __valkey_align_command }}", mode: "0755"}
  - {agent: valkey.trim_log, dest: "{{ __valkey_trim_command }}", mode: "0755"}
  - {src: unit.conf.j2, dest: /etc/systemd/system/valkey-server@.service.d/freehold.conf}
  - {src: target.j2, dest: "/etc/systemd/system/{{ __valkey_target }}"}
  - {src: spread.service.j2, dest: /etc/systemd/system/freehold-valkey-spread.service}
  - {src: spread.timer.j2, dest: /etc/systemd/system/freehold-valkey-spread.timer}
  - {agent: valkey.spread, dest: "{{ __valkey_spread_command }}", mode: "0755"}
  - {copy: load-certificate, dest: "{{ __valkey_load_command }}", mode: "0755"}
  - {content: "{{ valkey_admin_password }}", dest: "{{ __valkey_password_file }}", mode: "0600", secret: true}
  - src: users.acl.j2
    dest: /etc/valkey/users.acl
    owner: valkey
    group: valkey
    mode: "0640"
    secret: true
  - content: "{{ __valkey_spread_config | to_nice_json(sort_keys=false) }}\n"
    dest: /etc/valkey/spread.json
    group: valkey
    mode: "0640"
    secret: true
__valkey_directories: >-
  {{ [{'path': '/var/lib/valkey', 'owner': 'valkey', 'group': 'valkey', 'mode': '0750'}]
     + __valkey_instances | map(attribute='name') | map('regex_replace', '^', '/var/lib/valkey/')
       | map('community.general.dict_kv', 'path')
       | map('combine', {'owner': 'valkey', 'group': 'valkey', 'mode': '0750'}) | list }}

# The first instances of all hosts come first, since they are the primaries of a new cluster.
__valkey_formation: >-
  {%- set clusters = [] -%}
  {%- for name, ports in __valkey_ports.items() -%}
  {%- set instances = [] -%}
  {%- for port in ports -%}
  {%- for host in __valkey_hosts -%}
  {%- set _ = instances.append({'host': host, 'address': topology_addresses[host], 'zone': topology_zones[host],
      'port': port}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {%- set _ = clusters.append({'name': name, 'instances': instances}) -%}
  {%- endfor -%}
  {{ clusters }}

# The Valkeys that services have for themselves. Each has a server and a Sentinel on this host.
__valkey_own: "{{ topology_own_valkeys if inventory_hostname in topology_valkey_hosts else [] }}"
__valkey_own_addresses: "{{ topology_valkey_hosts | map('extract', topology_addresses) }}"
__valkey_own_settings: /etc/valkey/own
__valkey_own_data: /var/lib/valkey/own
__valkey_start_command: /usr/local/lib/freehold/valkey-start-own
__valkey_own_watch: {auth-user: replica, down-after-milliseconds: 4000, failover-timeout: 10000, parallel-syncs: 9}
# Sentinels talk to each other in a channel of the server. A service that could publish there could redirect them.
__valkey_own_rights: >-
  ~* &* +@all -@admin -migrate -publish +client|list +config|get (+publish &[^_]* &_[^_]* &__[^s]*)
# Services can read the password of the user `copy` with CONFIG GET, so it can do no more than read their data.
__valkey_copy_commands: +psync +replconf +ping
# Commands of the user `replica`, for Sentinel.
__valkey_replica_commands: >-
  +psync +replconf +ping +info +role +subscribe +publish +multi +exec +slaveof +replicaof +config|rewrite
  +client|setname +client|kill +script|kill
# What the platform's budget leaves, and at least a quarter of the host.
__valkey_spare_mb: "{{ [memory_mb | int - lookup('freehold.platform.platform_memory'), memory_mb | int // 4] | max }}"
__valkey_own_runtime: >-
  {%- set found = [] -%}
  {%- for own in __valkey_own -%}
  {%- set _ = found.append(own | combine({'unit': 'valkey-own@' ~ own.name ~ '.server', 'address': __valkey_address,
      'settings': __valkey_settings_tls | combine({
        'aclfile': __valkey_own_settings ~ '/' ~ own.name ~ '.server.acl',
        'primaryuser': 'copy',
        'primaryauth': valkey_node_password | freehold.platform.needs_password('copy', own.name),
        'replica-announce-ip': __valkey_address,
        'min-replicas-to-write': (topology_valkey_hosts | length // 2) | string,
        'min-replicas-max-lag': '5',
        'repl-diskless-sync-delay': '0',
        'tcp-keepalive': '60',
        'maxmemory': ((__valkey_spare_mb | int if own.may_grow | default(false) else own.memory_mb) * 1048576) | string,
        'maxmemory-policy': 'allkeys-lfu' if own.evict else 'noeviction',
        'maxmemory-clients': '50%',
        'appendonly': 'yes',
        'save': ''})})) -%}
  {%- endfor -%}
  {{ found }}
__valkey_own_files: >-
  {%- set files = [] -%}
  {%- for own, part in __valkey_own_runtime | product(['server', 'sentinel']) -%}
  {%- for end, template in {'conf': 'own-' ~ part ~ '.conf.j2', 'acl': 'own.acl.j2'}.items() -%}
  {%- set _ = files.append({'src': template, 'dest': [__valkey_own_settings ~ '/' ~ own.name, part, end] | join('.'),
      'group': 'valkey', 'mode': '0640', 'secret': true, 'vars': {'own': own, 'part': part}}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ files + ([{'copy': 'start-own', 'dest': __valkey_start_command, 'mode': '0755'},
               {'src': 'own.service.j2', 'dest': '/etc/systemd/system/valkey-own@.service'}] if files else []) }}
__valkey_own_directories: >-
  {{ (([__valkey_own_data] if __valkey_own else [])
      + __valkey_own | map(attribute='name') | map('regex_replace', '^', __valkey_own_data ~ '/'))
     | map('community.general.dict_kv', 'path')
     | map('combine', {'owner': 'valkey', 'group': 'valkey', 'mode': '0750'}) }}
__valkey_own_mb: "{{ __valkey_own | sum(attribute='memory_mb') + __valkey_own | length * __valkey_overhead_mb }}"
__valkey_own_ports: >-
  {%- set wanted = [] -%}
  {%- for name in ['valkey_own', 'valkey_sentinel'] if name in topology_ports -%}
  {%- set _ = wanted.append((topology_ports[name] | int + 1) ~ '-' ~ (topology_ports[name] | int + 200)) -%}
  {%- endfor -%}
  {{ wanted }}
__valkey_clashes: >-
  {{ topology_needs | freehold.platform.needs_clashes('valkey', {
       'valkey_users': valkey_users | map(attribute='name'), 'the platform': __valkey_user_names[:4]}) }}

__valkey_empty_passwords: >-
  {{ {'valkey_admin_password': valkey_admin_password, 'valkey_node_password': valkey_node_password,
      'valkey_monitor_password': valkey_monitor_password}
     | dict2items | rejectattr('value') | map(attribute='key') | list }}
__valkey_user_names: "{{ ['default', 'admin', 'node', 'monitor'] + valkey_users | map(attribute='name') | list }}"
__valkey_rules:
  - that: __valkey_hosts | length not in [0, 2]
    msg: >-
      groups['valkey'] must have at least 3 hosts (it has {{ __valkey_hosts | length }}:
      {{ __valkey_hosts | join(', ') }}). Only a majority of the primaries can replace a dead one. To try the platform,
      1 is enough.
  - that: __valkey_hosts | length < 2 or __valkey_zones.values() | unique | length > 1
    msg: >-
      zone: all Valkey hosts ({{ __valkey_hosts | join(', ') }}) are in zone
      {{ __valkey_zones.values() | first | default('') }}. So no replica can be in another zone than its primary. Spread
      the hosts over three zones.
  - that: valkey_sessions_memory_mb | int >= 16 and valkey_cache_memory_mb | int >= 16
    msg: >-
      valkey_sessions_memory_mb and valkey_cache_memory_mb must be at least 16 (they are {{ valkey_sessions_memory_mb }}
      and {{ valkey_cache_memory_mb }} on {{ inventory_hostname }}). The default is {{ __valkey_percent }} % of
      the part of memory_mb ({{ memory_mb }}) that the data tier has.
  - that: __valkey_wanted_mb | int <= __valkey_host_memory_mb | int // 2
    msg: >-
      valkey_sessions_memory_mb ({{ valkey_sessions_memory_mb }}) and valkey_cache_memory_mb
      ({{ valkey_cache_memory_mb }}) are too high. With them, the four instances on {{ inventory_hostname }} can take
      {{ __valkey_wanted_mb }} MB,
      more than half of its {{ __valkey_host_memory_mb }} MB. Lower them or raise memory_mb.
  - that: __valkey_empty_passwords | length == 0
    msg: "{{ __valkey_empty_passwords | join(' and ') }} is empty. {{ __topology_secret_advice }}"
  - that: valkey_users | rejectattr('password') | length == 0
    msg: >-
      valkey_users: no password for {{ valkey_users | rejectattr('password') | map(attribute='name') | join(', ') }}. In
      the lab `freehold up` generates NAME_valkey_password; elsewhere set it in
      inventories/NAME/group_vars/all/vault.yml.
  - that: __valkey_user_names | unique | length == __valkey_user_names | length
    msg: >-
      valkey_users: names must be unique, and default, admin, node and monitor are reserved (the names are
      {{ valkey_users | map(attribute='name') | join(', ') }}).
  - that: valkey_users | map(attribute='key_patterns') | flatten | select('equalto', '*') | length == 0
    msg: >-
      valkey_users: the pattern * gives a user access to every key. Use a prefix for each service, such as shop:*.
  - that: valkey_users | rejectattr('key_patterns') | length == 0
    msg: >-
      valkey_users: {{ valkey_users | rejectattr('key_patterns') | map(attribute='name') | join(', ') }} has no
      key_patterns. Add a pattern such as shop:*.
  - that: __valkey_clashes | length == 0
    msg: "services: {{ __valkey_clashes | join('. ') }}. Set another `name` in the need."
  - that: not __valkey_own or __valkey_wanted_mb | int + __valkey_own_mb | int <= __valkey_host_memory_mb | int // 2
    msg: >-
      services: the Valkeys of `needs` can take {{ __valkey_own_mb }} MB on {{ inventory_hostname }}, and the shared
      clusters {{ __valkey_wanted_mb }} MB. That is more than half of its {{ __valkey_host_memory_mb }} MB. Lower
      `needs.valkey.memory_mb`, or raise memory_mb of the host.
  - that: not topology_own_valkeys or topology_valkey_hosts | length != 2
    msg: >-
      topology_valkey_hosts must have at least 3 hosts for services that need Valkey (it has
      {{ topology_valkey_hosts | join(', ') }}). Only a majority of them can replace a dead primary.
  - that: not __valkey_own
      or __valkey_own_ports | intersect(topology_access | map(attribute='ports') | flatten) | length == 2
    msg: >-
      For services that need Valkey, topology_ports must have valkey_own and valkey_sentinel, and topology_access must
      open the 200 ports after each. docs/reference/inventory.md shows how to keep the defaults.
