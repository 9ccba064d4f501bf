---
- name: Send requests to other hosts, and wait for the open ones
  freehold.platform.host_traffic:
    state: drained
    socket: "{{ __host_proxy_socket }}"
    # Other proxies check Keycloak every five seconds.
    announce_seconds: "{{ 6 if __host_proxy_host_services else 2 }}"
    timeout: "{{ (__host_proxy_web | map(attribute='drain_seconds') | map('int') + [10]) | max }}"
