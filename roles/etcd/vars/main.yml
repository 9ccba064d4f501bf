---
# Its part of the host's memory. validate.yml adds them up.
__etcd_budget_mb: 64

__etcd_packages: [etcd-server, etcd-client, curl]
__etcd_data_dir: /var/lib/etcd/default
# This file allows etcd to start without data, to form or join a cluster. It is deleted after that start, or by a
# reboot.
__etcd_join_file: /run/freehold/etcd-join.env
__etcd_yield: /usr/local/lib/freehold/etcd-yield
# etcd-yield logs in with it: only an administrator may move the leadership.
__etcd_password_file: /etc/etcd-root-password
__etcd_open_files: 20000
__etcd_address: "{{ topology_addresses[inventory_hostname] }}"
# All members have this name in their certificates. etcd refuses peers without it, so other certificates of the CA
# cannot join.
__etcd_peer_name: "etcd.{{ topology_domain }}"
__etcd_hosts: "{{ groups['etcd'] | default([]) | sort }}"
__etcd_members: "{{ dict(__etcd_hosts | zip(__etcd_hosts | map('extract', topology_addresses))) }}"
__etcd_zones: "{{ __etcd_hosts | map('extract', topology_zones) | list }}"
# Whether this run found every member without data. A run with --limit does not look at all members, so it never forms a
# new cluster.
__etcd_all_empty: "{{ __etcd_hosts | difference(groups['etcd_empty'] | default([])) | length == 0 }}"
__etcd_forks: "{{ ansible_forks }}"
__etcd_connection:
  name: "{{ inventory_hostname }}"
  members: "{{ __etcd_members }}"
  client_port: "{{ topology_ports.etcd_client }}"
  peer_port: "{{ topology_ports.etcd_peer }}"
  ca_file: "{{ topology_ca_file }}"
  certificate: "{{ topology_pki_dir }}/etcd.crt"
  key: "{{ topology_pki_dir }}/etcd.key"
  data_dir: "{{ __etcd_data_dir }}"
  timeout: "{{ etcd_form_seconds }}"

# etcd stores passwords with bcrypt, which takes 72 bytes. These are 96 characters of base64.
__etcd_long_passwords: >-
  {{ (['root'] + etcd_users | map(attribute='name'))
     | zip(([etcd_root_password] + etcd_users | map(attribute='password')) | map('b64encode') | map('length'))
     | selectattr(1, 'gt', 96) | map('first') }}
__etcd_rules:
  - that: __etcd_long_passwords | length == 0
    msg: >-
      etcd_root_password and the passwords of etcd_users must have at most 72 bytes (too long:
      {{ __etcd_long_passwords | join(', ') }}).
  - that: __etcd_hosts | length > 0
    msg: "groups['etcd'] is empty or missing. Add the hosts of the etcd cluster, usually three."
  - that: __etcd_hosts | length is odd
    msg: >-
      groups['etcd'] has {{ __etcd_hosts | length }} hosts ({{ __etcd_hosts | join(', ') }}), but the number must be
      odd. One host less would survive as many failures. Use 3 or 5, or 1 if the cluster need not survive any.
  - that: __etcd_hosts | length < 3 or __etcd_zones | unique | length > 1
    msg: >-
      zone: all etcd hosts ({{ __etcd_hosts | join(', ') }}) are in zone {{ __etcd_zones | first | default('') }}, so
      the cluster fails if that zone fails. Spread them over three zones.
  - that: etcd_root_password | length > 0
    msg: "etcd_root_password is empty. {{ __topology_secret_advice }}"
  - that: etcd_users | map(attribute='password') | reject | length == 0
    msg: >-
      etcd_users: no password for {{ etcd_users | rejectattr('password') | map(attribute='name') | join(', ') }}. In the
      lab `freehold up` generates etcd_autoscaler_password, etcd_deploy_password, etcd_replicas_password and
      patroni_etcd_password; elsewhere set them in inventories/NAME/group_vars/all/vault.yml.
  - that: etcd_election_ms >= 5 * etcd_heartbeat_ms
    msg: >-
      etcd_election_ms must be at least {{ 5 * etcd_heartbeat_ms }}, five times etcd_heartbeat_ms (it is
      {{ etcd_election_ms }}). Otherwise late heartbeats cause elections. Ten times is usual.
  - that: (__etcd_forks | int) >= __etcd_hosts | length
    msg: >-
      forks must be at least {{ __etcd_hosts | length }} (it is {{ __etcd_forks }}), because all etcd hosts form their
      cluster at the same time. Set forks in ansible.cfg, or run ansible-playbook with --forks {{ __etcd_hosts | length
      }}.
