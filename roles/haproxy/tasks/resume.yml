---
- name: Keep users' connections open again
  freehold.platform.edge_traffic:
    state: serving
    socket: "{{ __haproxy_socket }}"
    dns_seconds: "{{ topology_dns_seconds if topology_dns_zone else 0 }}"
