---
# Its part of the host's memory, for the system, proxies, exporters and other small programs. validate.yml adds them up.
__base_budget_mb: 256

__base_packages: [openssh-server, sudo, chrony, ca-certificates, curl, less, procps, iproute2, iputils-ping]

__base_minimum_free_mb: 1024
__base_oldest_ansible: "2.22"
# Only services use Valkey and RabbitMQ.
__base_groups: >-
  {{ ['edge', 'app', 'etcd', 'postgres']
     + ['valkey', 'rabbitmq'] | select('in', topology_services | map(attribute='egress') | flatten
                                             | map('regex_replace', '_proxy$', '')) | list
     + ['registry', 'identity', 'prometheus', 'alertmanager'] }}
__base_missing_groups: >-
  {{ __base_groups | reject('in', groups | dict2items | selectattr('value') | map(attribute='key')) }}
__base_bare_tiers: >-
  {{ topology_tiers | select('in', groups | dict2items | selectattr('value') | map(attribute='key'))
     | reject('in', topology_tier_networks | dict2items | selectattr('value') | map(attribute='key')) }}
__base_shared_addresses: >-
  {{ topology_addresses | dict2items | groupby('value') | selectattr('1.1', 'defined') | map('first') }}
# The roles of these groups run late, so their hosts are refused here, before anything has changed.
__base_download_groups: >-
  {{ (topology_components.download_groups + (['identity'] if topology_needs.used_by.encryption else []))
     | select('in', group_names) }}
__base_architecture: "{{ ansible_facts['architecture'] | default('x86_64') }}"
__base_name: "{{ inventory_hostname }}"
__base_namesakes: >-
  {{ groups['all'] | zip(groups['all'] | map('replace', '.', '-'))
     | selectattr(1, 'eq', __base_name | replace('.', '-')) | map('first') }}
__base_short_name: >-
  Give the host a short name such as {{ topology_tiers | select('in', group_names) | first | default('host') }}1, and
  set `ansible_host` to the name or address by which you reach it.
__base_service_texts: "{{ topology_entries | map('freehold.platform.text_problems') | flatten }}"
__base_rules:
  # Here, because the roles that create what services need come before the role service.
  - that: topology_needs.problems | length == 0
    msg: "services: {{ topology_needs.problems | join('. ') }}."
  # The firewall and the host proxies are also written before that role checks the entries.
  - that: __base_service_texts | length == 0
    msg: "services: {{ __base_service_texts | join('. ') }}."
  - that: not __application_problem
    msg: "{{ __application_problem }}"
  - that: needs_secret | default('') | string | length > 0 or not topology_needs | freehold.platform.has_passwords
    msg: >-
      needs_secret is empty, and the passwords for `needs` of services are derived from it.
      {{ __topology_secret_advice }}
  - that: topology_operators | freehold.platform.operator_problems | length == 0
    msg: "topology_operators: {{ topology_operators | freehold.platform.operator_problems | join('; ') }}."
  - that: topology_deploy_keys | freehold.platform.deploy_key_problems | length == 0
    msg: "topology_deploy_keys: {{ topology_deploy_keys | freehold.platform.deploy_key_problems | join('; ') }}."
  - that: __base_bad_deploy_networks | length == 0
    msg: >-
      topology_deploy_networks must have IPv4 networks such as 203.0.113.10/32 (it has
      {{ __base_bad_deploy_networks | join(', ') }}). Names and IPv6 are not supported.
  - that: __base_apt_problems | length == 0
    msg: "base_apt_sources: {{ __base_apt_problems | join('; ') }}."
  - that: __base_name is match('^[ -~]{1,64}$')
    msg: >-
      {{ __base_name }}: the name of a host must have at most 64 characters, all ASCII, because certificates contain it.
      {{ __base_short_name }}
  - that: __base_name not in groups['rabbitmq'] | default([]) or __base_namesakes | length == 1
    msg: >-
      {{ __base_namesakes | join(' and ') }} would have the same name in RabbitMQ, which gets hyphens instead of dots.
      {{ __base_short_name }}
  - that: ('postgres' not in group_names or __base_name | from_yaml is string)
      and ('rabbitmq' not in group_names or __base_name is not match('^([0-9]+|0[xX][0-9a-fA-F]+)$'))
    msg: >-
      {{ __base_name }}: the names of PostgreSQL's and RabbitMQ's hosts must be words, but this one would be read as a
      number or another value. {{ __base_short_name }}
  - that: "'registry' not in group_names or '_' not in __base_name"
    msg: >-
      {{ __base_name }}: images cannot be pulled from a registry with an underscore in its name. Use a hyphen instead.
  - that: ansible_facts['distribution'] == 'Debian' and ansible_facts['distribution_major_version'] == '13'
    msg: >-
      {{ inventory_hostname }} runs {{ ansible_facts['distribution'] }} {{ ansible_facts['distribution_version'] }},
      but Freehold needs Debian 13 (trixie).
  - that: __base_architecture in ['x86_64', 'aarch64'] or not __base_download_groups
    msg: >-
      {{ inventory_hostname }} is {{ __base_architecture }}, but the programs of these groups need x86_64 or aarch64:
      {{ __base_download_groups | join(', ') }}. Use another server, or remove this one from these groups.
  - that: __base_architecture == topology_architecture or not __base_download_groups
    msg: >-
      topology_architecture of {{ inventory_hostname }} must be {{ __base_architecture }}, as the host reports (it is
      {{ topology_architecture }}). It chooses the downloads for these groups:
      {{ __base_download_groups | join(', ') }}.
  - that: ansible_version.full is version(__base_oldest_ansible, '>=')
    msg: >-
      ansible-core must be {{ __base_oldest_ansible }} or newer (it is {{ ansible_version.full }}). Use the Ansible
      that is installed with `freehold` (docs/start/servers.md#get-the-command).
  - that: __base_missing_groups | length == 0
    msg: >-
      groups without a host: {{ __base_missing_groups | join(', ') }}. Each needs at least one in
      inventories/NAME/hosts.yml. Groups can share hosts. valkey and rabbitmq are needed only if the `egress` or `needs`
      of a service names them. If their lines in that file start with `#`, remove the `#`.
  - that: groups['replica'] | default([]) | difference(groups['postgres'] | default([])) | length == 0
    msg: >-
      groups: {{ groups['replica'] | default([]) | difference(groups['postgres'] | default([])) | sort | join(', ') }}
      must also be in postgres, not only in replica, or no database runs there. Set `postgres: {children: {data: {},
      replica: {}}}` in inventories/NAME/hosts.yml.
  - that: groups['shard'] | default([]) | difference(groups['valkey'] | default([])) | length == 0
    msg: >-
      groups: {{ groups['shard'] | default([]) | difference(groups['valkey'] | default([])) | sort | join(', ') }} must
      also be in valkey, not only in shard, or Valkey does not run there. Set `valkey: {children: {data: {}, shard:
      {}}}` in inventories/NAME/hosts.yml.
  - that: groups['broker'] | default([]) | difference(groups['rabbitmq'] | default([])) | length == 0
    msg: >-
      groups: {{ groups['broker'] | default([]) | difference(groups['rabbitmq'] | default([])) | sort | join(', ') }}
      must also be in rabbitmq, not only in broker, or RabbitMQ does not run there. Set `rabbitmq: {children: {data: {},
      broker: {}}}` in inventories/NAME/hosts.yml.
  - that: __base_bare_tiers | length == 0
    msg: >-
      topology_tier_networks must have a network for each tier, or the firewalls block its hosts. Missing:
      {{ __base_bare_tiers | join(', ') }}.
  - that: __base_shared_addresses | length == 0
    msg: >-
      address: {{ __base_shared_addresses | join(', ') }} belongs to more than one host
      ({{ topology_addresses | dict2items | selectattr('value', 'in', __base_shared_addresses) | map(attribute='key')
         | join(', ') }}). Give each host an address of its own.
  - that: address is defined and zone is defined and memory_mb is defined
    msg: "{{ inventory_hostname }}: the inventory must set `address`, `zone` and `memory_mb` for this host."
  - that: address is not defined or not ('/' in address | string or [address] | freehold.platform.not_ipv4_networks)
    msg: >-
      address of {{ inventory_hostname }} must be an IPv4 address such as 203.0.113.17 (it is '{{ address }}'). Hosts
      cannot reach each other by names or over IPv6.
  - that: memory_mb | int >= 256
    msg: "memory_mb of {{ inventory_hostname }} must be at least 256 (it is {{ memory_mb }})."
  - that: ansible_facts['memtotal_mb'] | int >= memory_mb | int * 9 // 10
    msg: >-
      memory_mb of {{ inventory_hostname }} is {{ memory_mb }}, but the host has {{ ansible_facts['memtotal_mb'] }} MB.
      Lower memory_mb, or give the host more memory.
  - that: (ansible_facts['mounts'] | selectattr('mount', 'eq', '/') | map(attribute='size_available') | first
           | default(1024 ** 4)) >= __base_minimum_free_mb * 1024 * 1024
    msg: >-
      {{ inventory_hostname }} has less than {{ __base_minimum_free_mb }} MB free on /. Free some space, or give it a
      larger disk.

# Hosts that scaling adds or removes are left out, so that a new one changes nothing on the others. RabbitMQ's hosts
# need the names of all brokers, though.
__base_named_hosts: >-
  {{ groups['all']
     | difference(groups['app'] | default([]) | difference(groups['data'] + groups['edge'] + groups['ops']))
     | difference(groups['standby'] | default([]))
     | difference(groups['replica'] | default([])) | difference(groups['shard'] | default([]))
     | difference(groups['broker'] | default([])) | difference(groups['fleet_leaving'] | default([]))
     | union(groups['rabbitmq'] if 'rabbitmq' in group_names else []) | union([inventory_hostname]) | sort }}
# The names that the provider gave this host. sudo and RabbitMQ's streams look them up.
__base_own_names: >-
  {{ [ansible_facts['nodename'] | default(''), ansible_facts['hostname'] | default('')] | select | unique
     | reject('in', __base_named_hosts + ['localhost']) }}
__base_in_container: >-
  {{ ansible_facts['virtualization_type'] in ['container', 'podman', 'docker', 'lxc', 'systemd-nspawn'] }}

# The user that Ansible logs in as. Without ansible_user, the SSH configuration of the controller decides.
__base_ssh_user: "{{ ansible_user | default(lookup('ansible.builtin.pipe', __base_ssh_question)) }}"
__base_ssh_question: >-
  ssh -G {{ ansible_ssh_common_args | default('') }} {{ ansible_host | default(inventory_hostname) | quote }}
  | sed -n 's/^user //p'
# Whether Ansible may run on this host. Operators may then forward their SSH agent to it.
__base_ssh_is_controller: >-
  {{ topology_addresses[inventory_hostname]
     is freehold.platform.in_any_network([topology_controller_networks] | flatten) }}
__base_ssh_advice: >-
  Log in with a key (ssh-copy-id copies it). If Ansible logs in as root, set ansible_user to root in the inventory.
  If your SSH client needs other settings, add them to base_ssh_settings.

__base_ssh_priority: /etc/systemd/system/ssh.service.d/freehold.conf
__base_operator_command: /usr/local/lib/freehold/operator-command
__base_cloud_init: /etc/cloud/cloud.cfg.d/99-freehold.cfg
__base_files:
  - {agent: host.operator_command, dest: "{{ __base_operator_command }}", mode: "0755"}
  - {src: ssh-priority.conf.j2, dest: "{{ __base_ssh_priority }}"}
  # Logins move into this slice. By default, it weighs as much as all services together.
  - {content: "[Slice]\nCPUWeight=25\n", dest: /etc/systemd/system/user.slice.d/freehold.conf}
  - {src: journald.conf.j2, dest: /etc/systemd/journald.conf.d/10-freehold.conf}
  - {src: sysctl.conf.j2, dest: /etc/sysctl.d/60-freehold.conf}
  # This file sorts first, so that an operator's own list stays in force.
  - content: "-net.ipv4.ip_local_reserved_ports = {{ __base_reserved_ports | join(',') }}\n"
    dest: /etc/sysctl.d/00-freehold-ports.conf
  - {src: hosts.j2, dest: /etc/hosts}
  # Otherwise cloud-init, if it is installed, may change /etc/hosts and the host's name at each boot.
  - {content: "manage_etc_hosts: false\npreserve_hostname: true\n", dest: "{{ __base_cloud_init }}"}
  # A provider's vendor data and user data outrank the files in cloud.cfg.d, but not the file in this variable.
  - content: "[Service]\nEnvironment=CLOUD_CFG={{ __base_cloud_init }}\n"
    dest: /etc/systemd/system/cloud-init-main.service.d/freehold.conf
  - {src: chrony.conf.j2, dest: /etc/chrony/conf.d/freehold.conf}
  # The packages of these two are optional. The settings apply once they are installed.
  - {src: unattended-upgrades.j2, dest: /etc/apt/apt.conf.d/52freehold}
  - {src: needrestart.conf.j2, dest: /etc/needrestart/conf.d/freehold.conf}
  # The preferences come first. Without them, a source would replace any package.
  - {content: "{{ base_apt_sources | freehold.platform.apt_preferences }}", dest: /etc/apt/preferences.d/freehold}
  - content: "{{ base_apt_sources | freehold.platform.apt_sources }}"
    dest: /etc/apt/sources.list.d/freehold.sources
    validate: "{{ __base_apt_download if base_apt_sources else '' }}"
# The files for deploy keys (docs/decisions/0071-deploy-keys.md). freehold/model/deploy_keys.py has the same account.
__base_deploy_account: freehold-deploy
__base_deploy_home: /var/lib/freehold-deploy
__base_deploy_keys: "{{ __base_deploy_home }}/.ssh/authorized_keys"
__base_deploy_program: /usr/local/lib/freehold/deploy-key
__base_deploy_config: /etc/freehold/deploy-keys.json
__base_deploy_sudoers: /etc/sudoers.d/freehold-deploy
__base_deploy_command: "{{ __base_deploy_program }} {{ __base_deploy_config }}"
__base_deploy_paths:
  - "{{ __base_deploy_keys }}"
  - "{{ __base_deploy_sudoers }}"
  - "{{ __base_deploy_config }}"
  - "{{ __base_deploy_program }}"
__base_deploy_settings:
  keys: "{{ topology_deploy_rights }}"
  releases: [/usr/local/lib/freehold/replicas/releases.py, /etc/freehold/releases.json]
  images: /etc/freehold/images.json
  turn: /run/freehold-turn
  locks: /run/freehold-deploy-keys
  pgbouncer_port: "{{ topology_ports.pgbouncer | int }}"
__base_deploy_files:
  - {agent: keys.program, dest: "{{ __base_deploy_program }}", mode: "0755"}
  - {content: "{{ __base_deploy_settings | to_nice_json(sort_keys=false) }}\n", dest: "{{ __base_deploy_config }}"}
  - content: "{{ __base_deploy_account }} ALL=(root) NOPASSWD: {{ __base_deploy_command }} *\n"
    dest: "{{ __base_deploy_sudoers }}"
    mode: "0440"
    validate: /usr/sbin/visudo --check --file=%s
  - {src: deploy-keys.j2, dest: "{{ __base_deploy_keys }}", audit: deploy keys changed}
__base_bad_deploy_networks: "{{ [topology_deploy_networks] | flatten | freehold.platform.not_ipv4_networks }}"
# The addresses of CI jobs, and those among them from which operators connect too.
__base_deploy_sources: >-
  {{ {'jobs': [topology_deploy_networks] | flatten,
      'operators': [topology_controller_networks, topology_jump_hosts | map('extract', topology_addresses),
                    '127.0.0.0/8'] | flatten} | freehold.platform.merged_networks }}
__base_update_files:
  - {src: apt-daily-upgrade.timer.j2, dest: /etc/systemd/system/apt-daily-upgrade.timer.d/freehold.conf}
  - {src: apt-daily-upgrade.service.j2, dest: /etc/systemd/system/apt-daily-upgrade.service.d/freehold.conf}
# From 01:00 on, one host every half hour.
__base_update_minute: "{{ (60 + 30 * (groups['all'] | sort).index(inventory_hostname)) % 1440 }}"
__base_update_time: "{{ '%02d:%02d' | format(__base_update_minute // 60, __base_update_minute % 60) }}"
# preflight.yml reads this file without the role's defaults.
__base_apt_problems: "{{ base_apt_sources | default([]) | freehold.platform.apt_source_problems }}"
# A source that does not work would fail every later installation. The roles also need its lists.
__base_apt_download: >-
  apt-get update --quiet --error-on=any --no-list-cleanup -o Dir::Etc::SourceList=%s -o Dir::Etc::SourceParts=-

# The first and last port for outgoing connections. A server cannot start while such a connection has its port.
__base_outgoing_ports: [20000, 60999]
__base_reserved_ports: >-
  {{ [topology_all_access | map(attribute='ports'), topology_ports.values() | list] | flatten
     | freehold.platform.reserved_ports(*__base_outgoing_ports) }}

__base_units:
  - {file: /etc/systemd/journald.conf.d/10-freehold.conf, unit: systemd-journald}
  - {file: /etc/sysctl.d/60-freehold.conf, unit: systemd-sysctl}
  - {file: /etc/sysctl.d/00-freehold-ports.conf, unit: systemd-sysctl}
  - {file: /etc/chrony/conf.d/freehold.conf, unit: chrony}
