---
# Who runs the machines may have the trace of each request that wants one.
haproxy_traced_networks: "{{ topology_controller_networks }}"
