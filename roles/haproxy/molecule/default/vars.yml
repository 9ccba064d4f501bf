---
# A program on the edge host's loopback plays both app hosts.
haproxy_verify_backends: {app1: 127.0.0.2, app2: 127.0.0.3}
topology_addresses: >-
  {{ dict(groups['all'] | zip(groups['all'] | map('extract', hostvars, 'address')))
  | combine(haproxy_verify_backends) }}
# Clients on the loopback may send their own trace IDs.
haproxy_traced_networks: [127.0.0.0/8]
topology_traces_ratio: 0.5
# As in an inventory without these lines. tests/system/edge/test_balancing.py has those of a new one.
haproxy_max_wait_ms: 0
haproxy_logged_per_second: 0
haproxy_api_key: it's$HOME%n
