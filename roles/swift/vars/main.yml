---
# Its part of the host's memory. validate.yml adds them up.
__swift_budget_mb: "{{ 128 if inventory_hostname in topology_storage_hosts else 0 }}"

# Debian's packages with Swift's services would add uWSGI and a second syslog server.
# libisal2 computes the checksums that the `aws` command sends.
__swift_packages: [haproxy, libisal2, memcached, nftables, python3-swift, rsync]
__swift_program: /usr/local/lib/freehold/swift-node
__swift_data: /var/lib/swift
__swift_certificate: "{{ topology_pki_dir }}/swift.pem"

# Swift knows each host by an address on loopback. Its own servers listen on the address of this host. The gateway
# listens on the others, and forwards connections with TLS.
__swift_prefix: 127.0.7
__swift_nodes: >-
  {{ dict(topology_storage_hosts | zip(range(1, 255) | map('regex_replace', '^', __swift_prefix ~ '.'))) }}
__swift_address: "{{ __swift_nodes[inventory_hostname] }}"
__swift_peers: "{{ topology_storage_hosts | reject('eq', inventory_hostname) }}"
__swift_ports: {object: 6201, container: 6202, account: 6203, proxy: 6204, rsync: 6205}
__swift_cache_port: 6206
__swift_node:
  address: "{{ __swift_address }}"
  peers: "{{ __swift_peers | map('extract', __swift_nodes) }}"
  ports: "{{ __swift_ports }}"
  cache_port: "{{ __swift_cache_port }}"
  deleted: {days: "{{ swift_deleted_days | int }}", reserved_mb: "{{ swift_reserved_mb | int }}"}
# The buckets whose deleted objects are kept. Backups have their own history.
__swift_keeping: >-
  {{ topology_all_buckets | map(attribute='name') | reject('in', topology_needs.volume_buckets) | list
     if swift_deleted_days | int > 0 else [] }}

__swift_playing: "{{ topology_storage_hosts | select('in', ansible_play_hosts_all) }}"
# The state of the unit on each host before this run has started it; empty if the run has failed there.
__swift_states: >-
  {{ __swift_playing | map('extract', hostvars) | map(attribute='__swift_started.before.swift', default='') }}

__swift_buckets: >-
  {{ topology_all_buckets | freehold.platform.bucket_quotas(topology_needs.volume_buckets, swift_default_quota_mb,
       swift_volume_quota_mb, swift_objects_per_mb) + [{'name': 'backups'}] }}
__swift_admin_key: "{{ ('admin:' ~ swift_secret) | hash('sha256') }}"
# While secrets are rotated: the other key that each bucket accepts.
__swift_other_secrets: "{{ (swift_secret | freehold.platform.valid_passwords(topology_rotation))[1:] }}"
__swift_other_keys: >-
  {{ topology_all_buckets | freehold.platform.bucket_keys(__swift_other_secrets[0]) if __swift_other_secrets else {} }}

__swift_names: "{{ topology_buckets | map(attribute='name') | map('string') }}"
__swift_bad_names: "{{ __swift_names | reject('match', '[a-z0-9][a-z0-9-]{1,61}[a-z0-9]\\Z') }}"
__swift_reserved_names: [admin, auth, backups, files, healthcheck, info]
__swift_bad_quotas: "{{ topology_buckets | map(attribute='quota_mb', default=0) | map('int') | select('lt', 0) }}"
__swift_quotas: "{{ [swift_default_quota_mb, swift_volume_quota_mb, swift_objects_per_mb] }}"
__swift_closed_ports: >-
  {{ [topology_ports.storage, topology_ports.storage_peer]
     | difference(topology_access | map(attribute='ports') | flatten | map('int')) | sort }}
__swift_clashes: >-
  {{ topology_needs | freehold.platform.needs_clashes('bucket',
       {'topology_buckets': __swift_names, 'the platform': __swift_reserved_names}) }}
__swift_bad_needs: "{{ topology_needs.used_by.bucket | reject('match', '.{2,}[^-]$') }}"
__swift_rules:
  - that: __swift_clashes | length == 0
    msg: "services: {{ __swift_clashes | join('. ') }}. Give the need another `name`."
  - that: __swift_bad_needs | length == 0
    msg: >-
      services: the name of a bucket must have at least 3 characters, and no hyphen at its end (it is
      {{ __swift_bad_needs | join(', ') }}). Set `needs.bucket.name`.
  - that: __swift_bad_names | length == 0
    msg: >-
      topology_buckets: a name must have 3 to 63 lowercase letters, digits and hyphens, with no hyphen at either end (it
      is {{ __swift_bad_names | join(', ') }}).
  - that: __swift_names | intersect(__swift_reserved_names) | length == 0
    msg: >-
      topology_buckets: the platform reserves the name
      {{ __swift_names | intersect(__swift_reserved_names) | sort | join(', ') }}. Choose another one.
  - that: __swift_names | unique | length == __swift_names | length
    msg: "topology_buckets: names must be unique (they are {{ __swift_names | join(', ') }})."
  - that: __swift_bad_quotas | length == 0
    msg: "topology_buckets: quota_mb must be 0 or more (it is {{ __swift_bad_quotas | join(', ') }})."
  - that: __swift_quotas | map('int') | min >= 0
    msg: >-
      swift_default_quota_mb, swift_volume_quota_mb and swift_objects_per_mb must be 0 or more (they are
      {{ __swift_quotas | join(', ') }}).
  - that: topology_storage_hosts | length == 0 or __swift_closed_ports | length == 0
    msg: >-
      topology_access must open port {{ __swift_closed_ports | join(' and ') }} for buckets. Add the rows with these
      ports from topology_platform_access (docs/reference/network.md).
