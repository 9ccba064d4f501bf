---
- name: Delete the bucket {{ __removed_name }}
  freehold.platform.swift_buckets:
    server: "{{ __swift_address }}:{{ __swift_ports.proxy }}"
    key: "{{ __swift_admin_key }}"
    buckets: []
    absent: ["{{ __removed_name }}"]
  when:
    - inventory_hostname in topology_storage_hosts[:1]
    - __removed_name not in __swift_names + __swift_reserved_names
