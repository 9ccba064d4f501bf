---
memory_mb: 384
cpus: 1
# Who runs the lab may have the trace of each request that wants one.
haproxy_traced_networks: "{{ topology_controller_networks }}"
