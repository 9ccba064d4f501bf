---
# Configures every host of the inventory. Run it after you change the inventory or a role, after you replace a host, or
# with --check to see what would change. A second run changes nothing. Requests are served all the time: quorum services
# that need a restart restart one host at a time, each back in its cluster before the next.
# `freehold deploy` skips the tags that its changes do not affect (freehold/model/effects.py).
# `freehold recover` sets `recover`, so that empty hosts get their data from the off-site storage of the backups.
- name: Wait for other operators
  import_playbook: turn.yml
  vars: {__turn_applies: true}

- name: Prepare every host
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  any_errors_fatal: true
  gather_facts: true
  gather_subset: ["!all", "!min", distribution, dns, hardware, local, platform, virtual]
  pre_tasks:
    - name: Compute the variables that all roles share
      ansible.builtin.import_role:
        name: topology
        tasks_from: shared
      run_once: true  # noqa: run-once[task]

    - name: Find the stores that need not run
      ansible.builtin.import_role: {name: topology, tasks_from: idle_stores}
      tags: [always]

    - name: Compare the default limits with what runs
      ansible.builtin.import_role: {name: topology, tasks_from: default_limits}
      tags: [always]

    - name: Check this controller's downloads
      ansible.builtin.import_tasks: tasks/downloads.yml
      tags: [always]

    # plugins/module_utils/unapplied.py explains them. They are in memory, because a reboot applies all files.
    - name: Keep notes of changed files until they are applied
      ansible.builtin.set_fact:
        __site_notes: {folder: /run/freehold-unapplied, run: "{{ now(utc=true).isoformat() }}"}
      run_once: true  # noqa: run-once[task]
      tags: [always]

    - name: Mount the host's volumes on AWS before a role writes to them
      ansible.builtin.include_role:
        name: fleet
        tasks_from: volumes
      when: fleet_provider | default('') == 'aws' and fleet_volumes | default([]) | length > 0
  roles:
    - {role: base, tags: [platform]}
    - {role: pki, tags: [platform]}
    - {role: firewall, tags: [firewall]}
    - {role: node_exporter, tags: [platform]}
    - {role: syslog_ng, tags: [platform]}

- name: Configure etcd
  hosts: etcd
  tags: [platform]
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
    any_errors_fatal: true
    gather_facts: false
  roles:
    - role: etcd

- name: Restart changed etcd members, one at a time
  hosts: roll_etcd
  <<: *play
  serial: 1
  tags: [always]
  tasks:
    - name: Restart this member and wait until it is back
      ansible.builtin.include_role:
        name: etcd
        tasks_from: roll.yml

- name: Configure the buckets
  hosts: postgres
  tags: [buckets]
  <<: *play
  roles:
    - role: swift

- name: Configure the backups
  hosts: [postgres, registry]
  <<: *play
  pre_tasks:
    # This role and the next would otherwise use a folder that does not have the data.
    - name: Check that the databases have the inventory's version of PostgreSQL
      freehold.platform.postgres_version:
        state: matched
        version: "{{ topology_postgres_version }}"
      tags: [always]
  roles:
    - {role: backup, tags: [backup]}

- name: Restore the databases after a disaster
  hosts: "{{ ['postgres', 'registry'] if recover | default(false) | bool else '!all' }}"
  <<: *play
  tasks:
    - name: Restore them from the off-site storage
      ansible.builtin.include_role:
        name: backup
        tasks_from: recover_database.yml

# Before PostgreSQL, because it holds the logins during a switchover.
- name: Configure the host proxy on the ops hosts
  hosts: [identity, registry, jaeger, logs, grafana, autoscaler]
  tags: [host_proxy]
  <<: *play
  roles:
    - role: host_proxy

- name: Configure PostgreSQL and PgBouncer
  hosts: postgres
  tags: [postgres]
  <<: *play
  roles:
    - role: patroni
    - role: pgbouncer

- name: Restart changed databases, one at a time, the primary last
  hosts: [roll_patroni_replica, roll_patroni_primary]
  <<: *play
  serial: 1
  tags: [always]
  tasks:
    - name: Move the primary away from this host
      ansible.builtin.include_tasks: tasks/switchover.yml
      when: "'roll_patroni_primary' in group_names and not ansible_check_mode"

    - name: Restart this database and wait until it is back
      ansible.builtin.include_role:
        name: patroni
        tasks_from: roll.yml

# Keycloak finishes its start while the next plays run.
- name: Configure Keycloak
  hosts: identity
  tags: [logins]
  <<: *play
  roles:
    - role: keycloak

- name: Restart changed Keycloak servers, one at a time
  hosts: roll_keycloak
  <<: *play
  serial: 1
  tags: [always]
  tasks:
    - name: Restart this server and wait until it is back
      ansible.builtin.include_role:
        name: keycloak
        tasks_from: roll.yml

- name: Configure OpenBao, one host at a time
  hosts: identity
  tags: [encryption]
  <<: *play
  serial: 1
  tasks:
    - name: Run OpenBao while a service needs encryption
      ansible.builtin.include_role:
        name: openbao
      when: topology_needs.used_by.encryption | length > 0 or ansible_facts['ansible_local']['openbao'] is defined

- name: Configure Jaeger
  hosts: jaeger
  tags: [platform]
  <<: *play
  roles:
    - role: jaeger

- name: Configure VictoriaLogs
  hosts: logs
  tags: [platform]
  <<: *play
  roles:
    - role: victorialogs
    - role: oauth2_proxy

- name: Configure Valkey
  hosts: valkey
  tags: [valkey]
  <<: *play
  roles:
    - role: valkey
      when: "'valkey' not in topology_idle_stores"

- name: Restart changed Valkey instances, one host at a time
  hosts: roll_valkey
  <<: *play
  serial: 1
  tags: [always]
  tasks:
    - name: Restart this host's instances and wait until they are back
      ansible.builtin.include_role:
        name: valkey
        tasks_from: roll.yml

- name: Configure RabbitMQ
  hosts: rabbitmq
  tags: [rabbitmq]
  <<: *play
  roles:
    - role: rabbitmq
      when: "'rabbitmq' not in topology_idle_stores"

- name: Restart changed brokers, one at a time
  hosts: roll_rabbitmq
  <<: *play
  serial: 1
  tags: [always]
  tasks:
    - name: Restart this broker and wait until it is back
      ansible.builtin.include_role:
        name: rabbitmq
        tasks_from: roll.yml

- name: Configure the image registry
  hosts: registry
  tags: [platform]
  <<: *play
  roles:
    - role: registry

- name: Restore the other data after a disaster
  hosts: "{{ ['postgres', 'registry'] if recover | default(false) | bool else '!all' }}"
  <<: *play
  tasks:
    - name: Restore it from the off-site storage
      ansible.builtin.include_role:
        name: backup
        tasks_from: recover_files.yml

- name: Configure users and clients in Keycloak
  hosts: identity
  tags: [logins]
  <<: *play
  tasks:
    - name: Configure the realm
      ansible.builtin.import_role:
        name: keycloak
        tasks_from: realm.yml

- name: Configure Podman
  hosts: app
  tags: [podman]
  <<: *play
  roles:
    - role: podman

- name: Configure the host proxy on the remaining app hosts
  hosts: [app, "!identity", "!registry", "!jaeger", "!logs", "!grafana", "!autoscaler"]
  tags: [host_proxy]
  <<: *play
  roles:
    - role: host_proxy

- name: Start the services on the app hosts
  hosts: app
  <<: *play
  roles:
    - role: service
      vars: {__service_is_tolerant: true}

- name: Replace replicas that run with outdated settings or secrets, one host at a time
  hosts: roll_service
  <<: *play
  serial: 1
  tags: [always]
  tasks:
    - name: Replace this host's replicas, each after its last request
      ansible.builtin.include_role:
        name: service
        tasks_from: roll.yml

- name: Configure HAProxy and keepalived on the edge hosts
  hosts: edge
  tags: [edge]
  <<: *play
  pre_tasks:
    - name: Run the optional components that the inventory uses, or has used
      ansible.builtin.include_role:
        name: "{{ __site_part }}"
      loop: [waf, edge_cache, edge_dns, edge_bgp]
      loop_control:
        loop_var: __site_part
      when: __site_uses[__site_part] or __site_part in ansible_facts['ansible_local'] | default({})
      vars:
        __site_uses:
          waf: "{{ topology_services | freehold.platform.wafs | length > 0 }}"
          edge_cache: "{{ topology_services | freehold.platform.uses_cache(topology_cached_buckets) }}"
          edge_dns: "{{ topology_dns_zone | length > 0 }}"
          edge_bgp: "{{ topology_bgp_address | length > 0 }}"
  roles:
    - role: haproxy
    - {role: keepalived, tags: [platform]}

- name: Stop the WAF if no service has one any more
  hosts: "{{ groups['unused_waf'] | default('!all') }}"
  <<: *play
  tasks:
    - name: Stop it
      ansible.builtin.include_role:
        name: waf
        tasks_from: remove.yml

- name: Stop the cache if no service uses it any more
  hosts: "{{ groups['unused_edge_cache'] | default('!all') }}"
  <<: *play
  tasks:
    - name: Stop it
      ansible.builtin.include_role:
        name: edge_cache
        tasks_from: remove.yml

- name: Configure Alertmanager
  hosts: alertmanager
  tags: [platform]
  <<: *play
  roles:
    - role: alertmanager

- name: Configure Prometheus
  hosts: prometheus
  tags: [prometheus]
  <<: *play
  roles:
    - role: prometheus

- name: Configure the autoscaler
  hosts: autoscaler
  tags: [autoscaler]
  <<: *play
  roles:
    - role: autoscaler

- name: Configure Grafana
  hosts: grafana
  tags: [platform]
  <<: *play
  roles:
    - role: grafana

- name: Start the backups
  hosts: [postgres, registry]
  tags: [backup]
  <<: *play
  tasks:
    - name: Prepare the places and start the timers
      ansible.builtin.import_role:
        name: backup
        tasks_from: service.yml

- name: Finish the run
  hosts: all
  <<: *play
  tags: [always]
  tasks:
    # The result replaces the settings of the notes, so playbooks that follow keep none.
    - name: Remove the last notes of changed files
      freehold.platform.config_files:
      register: __site_notes

- name: Report broken services
  import_playbook: broken_services.yml
