---
- name: Keep users' connections open again
  freehold.platform.edge_traffic:
    state: serving
    socket: "{{ __haproxy_socket }}"
    announce_seconds: "{{ topology_dns_seconds if __haproxy_is_checked else 0 }}"
