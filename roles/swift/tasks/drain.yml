---
- name: Stop the gateway of the buckets after its last upload
  freehold.platform.host_traffic:
    state: closed
    port: "{{ topology_ports.storage }}"
    unit: swift-gateway
    timeout: 60
