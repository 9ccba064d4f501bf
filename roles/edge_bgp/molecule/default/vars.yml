---
topology_bgp_address: 192.0.2.80
edge_bgp_as: 65001
# The two edge hosts are each other's routers.
edge_bgp_peers:
  - {address: "{{ hostvars[groups['edge'] | difference([inventory_hostname]) | first].address }}", as: 65001}
