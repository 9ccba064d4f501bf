---
edge_bgp_as: 0
edge_bgp_peers: []
