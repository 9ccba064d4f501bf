---
# With --check, a new host has no unit to start yet.
- name: Start and enable Swift with its gateway
  freehold.platform.units:
    names: [swift]
  register: __swift_started
  when: not (ansible_check_mode and __swift_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers

- name: Create the buckets, and set their quotas and readers
  freehold.platform.swift_buckets:
    server: "{{ __swift_address }}:{{ __swift_ports.proxy }}"
    key: "{{ __swift_admin_key }}"
    buckets: "{{ __swift_buckets }}"
  when:
    - inventory_hostname == topology_storage_hosts | select('in', ansible_play_hosts) | first
    - not (ansible_check_mode and __swift_written is changed)
