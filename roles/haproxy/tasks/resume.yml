---
- name: Keep users' connections open again
  freehold.platform.edge_traffic:
    state: serving
    socket: "{{ __haproxy_socket }}"
