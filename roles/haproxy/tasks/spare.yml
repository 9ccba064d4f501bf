---
- name: Wait until other hosts answer for every service of this one
  freehold.platform.edge_traffic:
    state: spared
    socket: "{{ __haproxy_socket }}"
    host: "{{ inventory_hostname }}"
    # No other host can run those with volumes, and the others were broken on this host anyway.
    ignored: "{{ topology_needs.used_by.volume.values() | flatten + __service_failed | default({}) | list }}"
  delegate_to: "{{ item }}"
  loop: "{{ groups['edge'] }}"
