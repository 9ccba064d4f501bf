---
- name: Send requests to other hosts, and wait for the open ones
  freehold.platform.host_traffic:
    state: drained
    socket: "{{ __host_proxy_socket }}"
    announce_seconds: "{{ __host_proxy_announce_seconds }}"
    timeout: "{{ (__host_proxy_web | map(attribute='drain_seconds') | map('int') + [10]) | max }}"
