---
- name: Move users to another edge host
  freehold.platform.edge_traffic:
    state: drained
    socket: "{{ __haproxy_socket }}"
    ports: "{{ [topology_ports.https, topology_ports.http] }}"
    vip: "{{ topology_vip }}"
    alone: "{{ groups['edge'] | length == 1 }}"
