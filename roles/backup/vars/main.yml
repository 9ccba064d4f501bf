---
__backup_packages: [ca-certificates, curl, etcd-client, pgbackrest, rclone, zstd]
__backup_program: /usr/local/sbin/freehold-backup
__backup_dir: /etc/freehold/backup
__backup_state: /var/lib/freehold-backup
__backup_queues: /var/lib/postgresql/wal-queues
__backup_version: "{{ topology_postgres_version | int }}"
__backup_data_dir: "/var/lib/postgresql/{{ __backup_version }}/main"

__backup_has_database: "{{ inventory_hostname in topology_backup_hosts }}"
__backup_is_here: "{{ __backup_has_database or (topology_backup_hosts | length > 0 and 'registry' in group_names) }}"
__backup_is_first: "{{ [inventory_hostname] == topology_backup_hosts[:1] }}"
# `freehold recover --as-of`, in seconds since 1970.
__backup_as_of: "{{ recover_as_of | default(0) | int }}"

# Hosts get only this key. It comes from the first passphrase, because pgBackRest cannot change it. The current
# passphrase opens the controller's state, with the vault and the key of the CA.
__backup_key: "{{ ('hosts:' ~ ([backup_passphrase] + backup_passphrases_previous) | last) | hash('sha256') }}"
__backup_storage:
  url: "https://localhost:{{ topology_ports.storage }}/backups"
  access_key: backups:freehold
  secret_key: "{{ topology_bucket_keys.backups }}"
  ca: "{{ lookup('ansible.builtin.file', __backup_authority) if __backup_authority is file else '' }}"
__backup_authority: "{{ topology_state_dir }}/pki/ca.crt"
__backup_places: >-
  {{ ({'buckets': __backup_storage} if __backup_has_database else {})
     | combine({'offsite': backup_offsite} if backup_offsite else {}) | freehold.platform.backup_places(__backup_dir) }}
__backup_buckets: "{{ topology_all_buckets | map(attribute='name') | map('string') if __backup_has_database else [] }}"

__backup_settings:
  host: "{{ inventory_hostname }}"
  key: "{{ __backup_key }}"
  places: "{{ __backup_places.places | list }}"
  servers: "{{ __backup_places.servers }}"
  queues: "{{ __backup_queues }}"
  buckets: "{{ __backup_buckets }}"
  has_database: "{{ __backup_has_database }}"
  has_registry: "{{ 'registry' in group_names }}"
  minutes: "{{ backup_minutes | int }}"
  full_days: "{{ backup_full_days | int }}"
  keep_days: "{{ backup_keep_days | int }}"
  data_dir: "{{ __backup_data_dir }}"
  bin_dir: "/usr/lib/postgresql/{{ __backup_version }}/bin"
  port: "{{ topology_ports.postgres | int }}"
  pooler_port: "{{ topology_ports.pgbouncer | int }}"
  scope: "{{ patroni_scope | default('freehold') }}"
  etcd: "{{ __backup_etcd if __backup_has_database else {} }}"
  rabbitmq: "{{ __backup_rabbitmq if __backup_has_database else {} }}"
  valkey: "{{ __backup_valkey if __backup_valkeys else {} }}"
# A Valkey that evicts keys is a cache.
__backup_valkeys: "{{ topology_own_valkeys | rejectattr('evict') if __backup_has_database else [] }}"
__backup_valkey:
  ports: "{{ __backup_valkeys | items2dict('name', 'port') }}"
  addresses: "{{ topology_valkey_hosts | map('extract', topology_addresses) }}"
  password: "{{ valkey_admin_password }}"
  ca: "{{ topology_ca_file }}"
__backup_etcd:
  urls: >-
    {{ groups['etcd'] | sort | map('extract', topology_addresses)
       | map('regex_replace', '^(.+)$', 'https://\1:' ~ topology_ports.etcd_client) }}
  env:
    ETCDCTL_USER: "root:{{ etcd_root_password }}"
    ETCDCTL_CACERT: "{{ topology_ca_file }}"
    ETCDCTL_CERT: "{{ topology_pki_dir }}/patroni.crt"
    ETCDCTL_KEY: "{{ topology_pki_dir }}/patroni.key"
__backup_rabbitmq:
  urls: >-
    {{ groups['rabbitmq'] | default([]) | difference(groups['fleet_added'] | default([])) | sort
       | map('extract', topology_addresses)
       | map('regex_replace', '^(.+)$', 'https://\1:' ~ topology_ports.rabbitmq_management ~ '/api/definitions')
       if 'rabbitmq' not in topology_idle_stores else [] }}
  password: "{{ rabbitmq_admin_password | default('') }}"

__backup_files:
  - {agent: backup.program, dest: "{{ __backup_program }}", mode: "0755"}
  - {content: "{{ __backup_settings | to_nice_json }}\n", dest: "{{ __backup_dir }}/settings.json", mode: "0600",
     secret: true}
  - {src: rclone.conf.j2, dest: "{{ __backup_dir }}/rclone.conf", mode: "0600", secret: true}
  - {src: backup.service.j2, dest: /etc/systemd/system/freehold-backup.service,
     vars: {command: back-up, text: Make the backups that are due}}
  - {src: backup.timer.j2, dest: /etc/systemd/system/freehold-backup.timer}
# Some commands of pgBackRest use all places that it knows. These files have one each.
__backup_place_files: >-
  {%- set files = [] -%}
  {%- for name in __backup_places.places -%}
  {%- set _ = files.append({'src': 'pgbackrest.conf.j2', 'dest': __backup_dir ~ '/' ~ name ~ '.conf',
                            'group': 'postgres', 'mode': '0640', 'secret': true, 'vars': {'only': name}}) -%}
  {%- endfor -%}
  {{ files }}
__backup_database_files:
  # pgBackRest makes no backup unless the archive_command contains its name.
  - {src: queue-wal.j2, dest: /usr/local/lib/freehold/pgbackrest-queue, mode: "0755"}
  - {copy: send-wal, dest: /usr/local/lib/freehold/send-wal, mode: "0755"}
  - {src: wal.service.j2, dest: /etc/systemd/system/freehold-wal@.service}
  - {src: wal.path.j2, dest: /etc/systemd/system/freehold-wal@.path}
  - {src: pgbackrest.conf.j2, dest: /etc/pgbackrest/pgbackrest.conf, group: postgres, mode: "0640", secret: true}
  # For restored databases next to the running one.
  - {content: "local all postgres peer\n", dest: "{{ __backup_dir }}/pg_hba.conf"}
  - {src: backup.service.j2, dest: /etc/systemd/system/freehold-restore-test.service,
     vars: {command: test, text: Test a restore unless another host has done it tonight}}
  - {src: test.timer.j2, dest: /etc/systemd/system/freehold-restore-test.timer}

__backup_offsite_problem: "{{ backup_offsite | freehold.platform.backup_place_problem }}"
__backup_own_archiving: "{{ patroni_parameters | default({}) | select('match', 'archive_(command|library|mode)') }}"
__backup_rules:
  - that: __backup_offsite_problem == ''
    msg: "backup_offsite: {{ __backup_offsite_problem }}"
  - that: not backup_offsite or topology_backup_hosts | length > 0
    msg: >-
      backup_offsite is set, but there are no backups without backup_passphrase and swift_secret. `freehold secrets`
      prints new ones.
  - that: backup_passphrase | string | length == 0 or backup_passphrase | string | length >= 20
    msg: "backup_passphrase must have at least 20 characters (it has {{ backup_passphrase | string | length }})."
  - that: backup_minutes | int >= 5 and backup_minutes | int <= 1440
    msg: "backup_minutes must be between 5 and 1440 (it is {{ backup_minutes }})."
  - that: backup_full_days | int >= 1 and backup_keep_days | int >= 1
    msg: >-
      backup_full_days and backup_keep_days must be at least 1 (they are {{ backup_full_days }} and
      {{ backup_keep_days }}).
  - that: backup_test_hour | int >= 0 and backup_test_hour | int <= 23
    msg: "backup_test_hour must be between 0 and 23 (it is {{ backup_test_hour }})."
  - that: backup_wal_queue_mb | int >= 256
    msg: "backup_wal_queue_mb must be at least 256 (it is {{ backup_wal_queue_mb }})."
  - that: topology_backup_hosts | length == 0 or __backup_own_archiving | length == 0
    msg: >-
      patroni_parameters sets {{ __backup_own_archiving | join(', ') }}, which backups need for themselves. Remove it,
      or keep your own backups and set topology_backup_hosts to [].
