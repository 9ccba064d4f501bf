---
- name: Delete the bucket {{ service }}
  freehold.platform.swift_buckets:
    server: "{{ __swift_address }}:{{ __swift_ports.proxy }}"
    key: "{{ __swift_admin_key }}"
    buckets: []
    absent: ["{{ service }}"]
  when:
    - inventory_hostname in topology_storage_hosts[:1]
    - service not in __swift_names + __swift_reserved_names
