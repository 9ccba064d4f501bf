---
__autoscaler_dir: /usr/local/lib/freehold/autoscaler
__autoscaler_config: /etc/freehold/autoscaler.json
__autoscaler_password: "{{ etcd_autoscaler_password | default('') }}"
__autoscaler_prometheus: "{{ groups['prometheus'] | default([]) | sort }}"
# This host's own Prometheus comes first, because it can be reached even without the network.
__autoscaler_servers: >-
  {{ (__autoscaler_prometheus | select('eq', inventory_hostname))
     + (__autoscaler_prometheus | reject('eq', inventory_hostname)) }}
__autoscaler_settings:
  host: "{{ inventory_hostname }}"
  port: "{{ topology_ports.autoscaler }}"
  dry_run: "{{ autoscaler_dry_run }}"
  prometheus: >-
    {{ __autoscaler_servers | map('extract', topology_addresses)
       | map('regex_replace', '$', ':' ~ topology_ports.prometheus) }}
  policies: "{{ topology_services | freehold.platform.scaling_policies }}"
  # Host names are left out, because they change whenever hosts are added or removed.
  host_policies: >-
    {{ topology_host_policies | community.general.keep_keys(target=['name', 'min', 'max', 'up', 'down']) }}
  record:
    endpoints: >-
      {{ groups['etcd'] | default([]) | sort | map('extract', topology_addresses)
         | map('regex_replace', '$', ':' ~ topology_ports.etcd_client) }}
    user: "{{ 'autoscaler' | freehold.platform.login_name(__autoscaler_password, topology_rotation) }}"
    password: "{{ __autoscaler_password }}"
    ca_file: "{{ topology_ca_file }}"
    certificate: "{{ topology_pki_dir }}/autoscaler.crt"
    key: "{{ topology_pki_dir }}/autoscaler.key"
# The user who changes the record, as the record names them.
__autoscaler_by: "{{ lookup('ansible.builtin.env', 'SUDO_USER') or lookup('ansible.builtin.pipe', 'id -un') }}"
__autoscaler_files:
  - {agent: autoscaler, dest: "{{ __autoscaler_dir }}/autoscaler.py", mode: "0755"}
  - {src: autoscaler.service.j2, dest: /etc/systemd/system/freehold-autoscaler.service}
  - content: "{{ __autoscaler_settings | to_nice_json(sort_keys=false) }}\n"
    dest: "{{ __autoscaler_config }}"
    group: autoscaler
    mode: "0640"
    secret: true

__autoscaler_policy_problems: >-
  {{ topology_host_scaling | freehold.platform.host_policy_problems('topology_host_scaling', groups, 'app')
     + topology_replica_scaling
     | freehold.platform.host_policy_problems('topology_replica_scaling', groups, 'postgres') }}

__autoscaler_rules:
  - that: __autoscaler_password | length > 0
    msg: "etcd_autoscaler_password is empty. {{ __topology_secret_advice }}"
  - that: __autoscaler_prometheus | length > 0
    msg: "The group prometheus is empty or missing. Its hosts calculate how many replicas services need."
  - that: __autoscaler_settings.record.endpoints | length > 0
    msg: "The group etcd is empty or missing. Its hosts store how many replicas services have."
  - that: topology_replica_scaling | length == 0 or fleet_provider | default('') == 'lab'
    msg: >-
      topology_replica_scaling must be empty, because read replicas can only be created automatically in the lab. Add
      such hosts to the group replica in hosts.yml instead.
  - that: __autoscaler_policy_problems | length == 0
    msg: "{{ __autoscaler_policy_problems | join(' ') }}"
