---
- name: Wait until other hosts answer for every service of this one
  freehold.platform.edge_traffic:
    state: spared
    socket: "{{ __haproxy_socket }}"
    host: "{{ inventory_hostname }}"
  delegate_to: "{{ item }}"
  loop: "{{ groups['edge'] }}"
