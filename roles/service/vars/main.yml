---
__service_registry: "registry.{{ topology_domain }}:{{ topology_ports.registry }}"

__service_all: "{{ topology_services }}"
__service_gateways: >-
  {{ __service_all | map(attribute='number') | map('regex_replace', '^(.*)$', topology_service_network_prefix ~ '.\1.1')
     | map('community.general.dict_kv', 'gateway') }}
# The services of this host, each with its number of replicas here. Until the record in etcd is read, that is the
# minimum.
__service_placed: >-
  {{ __service_all | zip(__service_gateways) | map('combine') | selectattr('hosts', 'in', group_names)
     | freehold.platform.placed(groups, inventory_hostname, (__service_recorded | default({})).replicas | default({}),
              (__service_recorded | default({})).away | default([])) }}
# Modules write their arguments to the journal, so they get no files, settings, logins and scripts.
__service_here: "{{ __service_placed | map('freehold.platform.without_contents') | list }}"

__service_schedules: >-
  {{ dict(__service_here | map(attribute='name') | zip(__service_here | map('freehold.platform.read_schedules'))) }}
# How long an update waits for the commands that run on a host.
__service_jobs_seconds: 300
# A process that starts a replica keeps the lock while the unit starts, and then until the replica is ready.
__service_lock_seconds: >-
  {{ 2 * ([60, service_ready_seconds | int] + __service_all | map(attribute='start_seconds') | select | list) | max }}

__service_secret_names: >-
  {{ (__service_here | map(attribute='secrets') | flatten
      + __service_here | map(attribute='pre_deploy_secrets') | flatten) | unique }}
__service_secret_values: "{{ query('ansible.builtin.vars', *__service_secret_names, default='') }}"
__service_authority: "{{ topology_state_dir }}/pki/ca.crt"
__service_etcd_password: "{{ etcd_deploy_password | default('') }}"

# How this host reaches etcd, which has the record of the image and the replicas of each service.
__service_record:
  endpoints: >-
    {{ groups['etcd'] | default([]) | sort | map('extract', topology_addresses)
       | map('regex_replace', '$', ':' ~ topology_ports.etcd_client) }}
  user: "{{ 'deploy' | freehold.platform.login_name(__service_etcd_password, topology_rotation) }}"
  password: "{{ __service_etcd_password }}"
  ca_file: "{{ topology_ca_file }}"
  certificate: "{{ topology_pki_dir }}/service.crt"
  key: "{{ topology_pki_dir }}/service.key"

# The user that the history of the record shows for each change.
__service_by: >-
  {{ lookup('ansible.builtin.env', 'FREEHOLD_OPERATOR') or lookup('ansible.builtin.env', 'SUDO_USER')
     or lookup('ansible.builtin.pipe', 'id -un') }}

# The services of all hosts that have never run. A host that did not answer has no record.
__service_new: >-
  {{ ansible_play_hosts | map('extract', hostvars, ['__service_recorded', 'unrecorded']) | select('defined')
     | flatten }}
# Those whose image must be found first.
__service_unresolved: >-
  {{ __service_all | select('freehold.platform.to_look_up') | selectattr('name', 'in', __service_new) }}
# The new services that start on one host first, in this order. Those that they wait for are among them: after a failed
# first deploy, these have a record, but do not run.
__service_waves: >-
  {{ __service_all | freehold.platform.start_waves(
       __service_new | intersect(__service_all | freehold.platform.ordered_services) | sort, with_awaited=true) }}
# The services for which this host does what only one host does.
__service_led: "{{ __service_here | freehold.platform.led_by(inventory_hostname, groups, ansible_play_hosts) }}"
__service_prepared: >-
  {{ (__service_all | selectattr('pre_deploy') + __service_all | selectattr('is_job', 'defined'))
     | map(attribute='name') | intersect(__service_deployed) | sort }}
__service_undeclared: "{{ __service_all | selectattr('name', 'in', __service_recorded.undeclared) }}"
# With --limit, only the registries within it, if it has any.
__service_registries: >-
  {{ groups['registry'] | intersect(query('ansible.builtin.inventory_hostnames', ansible_limit | default('all'))) | sort
     or groups['registry'] }}
# The images in the services' files.
__service_images: "{{ __service_recorded.images | combine(__service_first.images | default({})) }}"
__service_pre_deploy_images: "{{ __service_images }}"
__service_fetched: >-
  {{ __service_images.values() | select | unique | sort | map('regex_replace', '^', __service_registry ~ '/') | list }}
__service_tree: >-
  {{ __service_placed | freehold.platform.service_files(__service_images, __service_pre_deploy_images,
     dict(__service_secret_names | zip(__service_secret_values)),
     lookup('ansible.builtin.file', __service_authority, rstrip=false) if __service_authority is file else '',
     step=topology_rotation.step | default(''), needs=__service_given, stored=service_secrets) }}
# What the containers get for their needs, by the name of the service.
__service_given: "{{ __service_placed | freehold.platform.needs_given(__service_needs_from, service_secrets) }}"
__service_needs_from:
  secret: "{{ needs_secret }}"
  rotation: "{{ topology_rotation }}"
  domain: "{{ topology_domain }}"
  ports: "{{ topology_ports }}"
  url: "{{ topology_url }}"
  issuer: "{{ topology_issuer }}"
  bucket_keys: "{{ topology_bucket_keys }}"
  valkey_addresses: "{{ topology_valkey_hosts | map('extract', topology_addresses) }}"
  external: "{{ external }}"
__service_volume_files: >-
  {{ __service_here | freehold.platform.volume_files(__service_pre_deploy_images, topology_bucket_keys,
                                                     __service_volume_settings, __service_passphrases)
     if topology_needs.used_by.volume else [] }}
__service_passphrases: "{{ [backup_passphrase | default('')] + backup_passphrases_previous | default([]) }}"
__service_volume_settings:
  host: "{{ inventory_hostname }}"
  registry: "{{ __service_registry }}"
  storage: "http://127.0.0.1:{{ topology_ports.storage_out }}"
  minutes: "{{ backup_minutes | default(60) }}"
  keep_days: "{{ backup_keep_days | default(14) }}"
# Only site.yml removes files, after it has stopped the containers that use them.
__service_purge: []
__service_absent: []

__service_empty_secrets: >-
  {{ __service_secret_names | zip(__service_secret_values | map('string') | map('length')) | selectattr(1, 'eq', 0)
     | map('first') }}
__service_budget_mb: "{{ __service_here | freehold.platform.service_memory }}"
# The containers with `memory_mb: 0` share what the budget leaves, and at least a quarter of the host.
__service_shared_mb: >-
  {{ [memory_mb | int - lookup('freehold.platform.platform_memory') - __service_budget_mb | int, memory_mb | int // 4]
     | max }}
__service_slice: >-
  {{ [{'src': 'shared.slice.j2', 'dest': '/etc/systemd/system/system-svc_shared.slice'}]
     if 0 in __service_here | map(attribute='memory_mb') else [] }}
__service_clashes: >-
  {{ __service_given.values() | map(attribute='clashes') | flatten
     + __service_placed | freehold.platform.secret_clashes(service_secrets, __service_given) }}
__service_missing_secrets: "{{ __service_placed | freehold.platform.missing_file_secrets(service_secrets) }}"
__service_refusals: "{{ topology_entries | freehold.platform.service_refusals(groups, topology_endpoints) }}"

# freehold/model has the rules for entries. Those here are about the host, its secrets and etcd.
__service_rules:
  - that: __service_refusals | length == 0
    msg: "{{ __service_refusals | join('\n') }}"
  # deploy.yml does not run the role base, which checks this for site.yml.
  - that: topology_needs.problems | length == 0
    msg: "services: {{ topology_needs.problems | join('. ') }}."
  - that: __service_clashes | length == 0
    msg: "services: {{ __service_clashes | join('. ') }}. Remove one of them."
  - that: __service_missing_secrets | length == 0
    msg: "services: {{ __service_missing_secrets | join('. ') }}."
  - that: __service_empty_secrets | length == 0
    msg: >-
      services: the secret {{ __service_empty_secrets | join(', ') }} is unknown or empty.
      {{ __topology_secret_advice }}
  - that: __service_budget_mb | int <= memory_mb | int
    msg: >-
      services: the replicas on {{ inventory_hostname }} may take {{ __service_budget_mb }} MB together, but memory_mb
      of the host is {{ memory_mb }}. Lower `memory_mb`, `replicas` or `task.concurrency` of a service, or give the host
      more memory.
  - that: __service_etcd_password | length > 0
    msg: "etcd_deploy_password is empty. {{ __topology_secret_advice }}"
  - that: __service_agent_password | length > 0
    msg: "etcd_replicas_password is empty. {{ __topology_secret_advice }}"
  - that: __service_all | selectattr('schedules') | length == 0
      or 'schedules' in etcd_users | default([{'name':'schedules'}]) | map(attribute='name')
    msg: "etcd_users lacks the user schedules, which `schedules` of services need. Copy it from the default."
  - that: __service_all | selectattr('singleton') | length == 0
      or 'singletons' in etcd_users | default([{'name':'singletons'}]) | map(attribute='name')
    msg: "etcd_users lacks the user singletons, which `singleton` of services needs. Copy it from the default."
  - that: __service_record.endpoints | length > 0
    msg: "The group etcd is empty or missing. etcd stores which image each service runs."

# The program that keeps the number of replicas on this host as recorded, and reports them to Prometheus.
__service_agent_dir: /usr/local/lib/freehold/replicas
__service_agent_config: /etc/freehold/replicas.json
__service_agent_password: "{{ etcd_replicas_password | default('') }}"
__service_agent_user: "{{ 'replicas' | freehold.platform.login_name(__service_agent_password, topology_rotation) }}"
__service_runs_user: "{{ 'schedules' | freehold.platform.login_name(__service_agent_password, topology_rotation) }}"
__service_agent:
  host: "{{ inventory_hostname }}"
  zone: "{{ zone }}"
  metrics: "{{ topology_addresses[inventory_hostname] }}:{{ topology_host_proxy_metrics[inventory_hostname] }}"
  port: "{{ topology_ports.replicas }}"
  checks_port: >-
    {{ (topology_ports | freehold.platform.with_ports).replica_checks
       if __service_all | selectattr('is_called') else 0 }}
  socket: "{{ __service_platform.socket }}"
  ready_seconds: "{{ service_ready_seconds }}"
  lock_seconds: "{{ __service_lock_seconds }}"
  record: "{{ __service_record | combine({'user': __service_agent_user, 'password': __service_agent_password}) }}"
  runs: "{{ __service_record | combine({'user': __service_runs_user, 'password': __service_agent_password}) }}"
  registry: "{{ __service_registry }}"
  schedules: "{{ __service_schedules }}"
  services: "{{ __service_here | freehold.platform.keeper_services(groups, topology_service_network_prefix) }}"
  watched: "{{ __service_here | freehold.platform.watched_services(topology_service_network_prefix) }}"
__service_programs:
  - {copy: end-back-off, dest: "{{ __service_agent_dir }}/end-back-off", mode: "0755"}
  - {agent: checks.program, dest: "{{ __service_agent_dir }}/checks.py", mode: "0755"}
  - {src: check.service.j2, dest: /etc/systemd/system/freehold-check@.service}
  - {agent: jobs.program, dest: "{{ __service_agent_dir }}/jobs.py", mode: "0755"}
  # Runners that are older than this file are replaced.
  - {agent: tasks.runner, dest: "{{ __service_agent_dir }}/task_runner.py"}
  - {agent: volumes.program, dest: "{{ __service_agent_dir }}/volumes.py", mode: "0755"}
  - {src: volumes.service.j2, dest: /etc/systemd/system/freehold-volumes.service}
  - {src: volumes.timer.j2, dest: /etc/systemd/system/freehold-volumes.timer}
__service_agent_files:
  - {agent: replicas.agent, dest: "{{ __service_agent_dir }}/replicas.py", mode: "0755"}
  - {src: replicas.service.j2, dest: /etc/systemd/system/freehold-replicas.service}
  - content: "{{ __service_agent | to_nice_json(sort_keys=false) }}\n"
    dest: "{{ __service_agent_config }}"
    mode: "0600"
    secret: true

# The program that runs each singleton on one host. It reads its configuration again by itself.
__service_singletons: >-
  {{ __service_here | freehold.platform.singleton_services(groups, topology_service_network_prefix) }}
__service_singletons_config: /etc/freehold/singletons.json
__service_singletons_user: >-
  {{ 'singletons' | freehold.platform.login_name(__service_agent_password, topology_rotation) }}
__service_singletons_settings:
  host: "{{ inventory_hostname }}"
  socket: "{{ __service_platform.socket }}"
  ready_seconds: "{{ service_ready_seconds }}"
  announce_seconds: "{{ service_announce_seconds | int }}"
  record: "{{ __service_record | combine({'user': __service_singletons_user, 'password': __service_agent_password}) }}"
  singletons: "{{ __service_singletons }}"
__service_singletons_files:
  - {agent: singletons.program, dest: "{{ __service_agent_dir }}/singletons.py", mode: "0755"}
  - {src: singletons.service.j2, dest: /etc/systemd/system/freehold-singletons.service}
  - content: "{{ __service_singletons_settings | to_nice_json(sort_keys=false) }}\n"
    dest: "{{ __service_singletons_config }}"
    mode: "0600"
    secret: true

# The program that leads releases, and follows them. It reads its configuration again by itself.
__service_releases_config: /etc/freehold/releases.json
__service_releases_settings:
  host: "{{ inventory_hostname }}"
  registry: "{{ __service_registry }}"
  socket: "{{ __service_platform.socket }}"
  ready_seconds: "{{ service_ready_seconds | int }}"
  announce_seconds: "{{ service_announce_seconds | int }}"
  trial_seconds: "{{ service_trial_seconds | int }}"
  lock_seconds: "{{ __service_lock_seconds }}"
  record: "{{ __service_record }}"
  volumes: "{{ __service_platform.volumes }}"
  edges: >-
    {{ dict(groups['edge'] | default([]) | sort | zip(groups['edge'] | default([]) | sort
            | map('extract', topology_addresses)
            | map('regex_replace', '$', ':' ~ (topology_ports | freehold.platform.with_ports).canary))) }}
  services: "{{ __service_here | freehold.platform.released_services(groups, topology_service_network_prefix) }}"
__service_releases_files:
  - {agent: releases.program, dest: "{{ __service_agent_dir }}/releases.py", mode: "0755"}
  - {src: releases.service.j2, dest: /etc/systemd/system/freehold-releases.service}
  - content: >
      {{ __service_releases_settings | combine(__service_all | freehold.platform.release_leaders(groups))
         | to_nice_json(sort_keys=false) }}
    dest: "{{ __service_releases_config }}"
    mode: "0600"
    secret: true

# What has failed on any host in this run (broken.yml). Such a service is not replaced on further hosts.
__service_broken: >-
  {{ groups['broken_services'] | default([]) | sort | map('extract', hostvars, '__service_failed') | combine }}
__service_unprepared: >-
  {{ __service_all | freehold.platform.held_back(
       groups['broken_services'] | default([]) | map('extract', hostvars, '__service_refused') | flatten,
       __service_recorded.unrecorded | default([])) }}

# Settings that all services on this host share.
__service_platform:
  host: "{{ inventory_hostname }}"
  registry: "{{ __service_registry }}"
  record: "{{ __service_record }}"
  by: "{{ __service_by }}"
  schedules: "{{ __service_schedules }}"
  volumes: "{{ __service_here | freehold.platform.volume_users if topology_needs.used_by.volume else {} }}"
  all_volumes: "{{ topology_needs.used_by.volume | list }}"
  from_backup: "{{ service_volumes_from_backup | bool or recover | default(false) | bool }}"
  socket: /run/host-proxy/admin.sock
  ready_seconds: "{{ service_ready_seconds }}"
  lock_seconds: "{{ __service_lock_seconds }}"
  announce_seconds: "{{ service_announce_seconds }}"
