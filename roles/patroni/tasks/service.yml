---
# The timer comes first: a standby that lacks WAL needs it to become a member. With --check, a new host has no units to
# start.
- name: Start and enable the PostgreSQL exporter, the quotas, and the timer that repairs standbys
  freehold.platform.units:
    names: [prometheus-postgres-exporter.service, database-quota.service, patroni-rejoin.timer]
  when: not (ansible_check_mode and (__patroni_installed is changed or __patroni_files is changed))

# The module starts or reloads Patroni, creates or joins the cluster, and updates the cluster's settings, users and
# databases.
- name: Create or join the PostgreSQL cluster, and create its users and databases
  freehold.platform.patroni_member:
    state: present
    connection: "{{ __patroni_connection }}"
    reload: "{{ __patroni_files.changed_files | select('match', __patroni_config_dir) | length > 0 }}"
    unit_changed: "{{ __patroni_unit is changed }}"
    may_found: "{{ inventory_hostname == __patroni_voters | last }}"
    initdb: "{{ __patroni_initdb }}"
    dynamic: "{{ __patroni_dynamic }}"
    users: >-
      {{ patroni_users | freehold.platform.with_spares(topology_rotation)
         + topology_needs.database_users
           | freehold.platform.needs_users('postgres', needs_secret | default(''), topology_rotation)
         + [{'name': __patroni_replication_user, 'password': patroni_replication_password},
            {'name': __patroni_rewind_user, 'password': patroni_rewind_password}] }}
    databases: >-
      {{ patroni_databases
         + topology_needs | freehold.platform.member_databases(service_deploying | default([])) }}
    patient_owners: "{{ 'idle_in_transaction_session_timeout' not in patroni_parameters | map('lower') }}"
    pooler: "{{ __patroni_pooler_user }}"
    monitor: "{{ __patroni_monitor_user }}"
    monitored: {database: "{{ __patroni_exporter_database }}", schema: "{{ __patroni_exporter_schema }}"}
  register: __patroni_member
  notify: Schedule a rolling restart of PostgreSQL
