---
- name: Wait until other hosts answer for every service of this one
  freehold.platform.edge_traffic:
    state: spared
    socket: "{{ __haproxy_socket }}"
    host: "{{ inventory_hostname }}"
    # No other host can run them.
    ignored: "{{ topology_needs.used_by.volume.values() | flatten }}"
  delegate_to: "{{ item }}"
  loop: "{{ groups['edge'] }}"
