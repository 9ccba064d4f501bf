---
services:
  - {name: shop, number: 1, image: none, port: 80, routes: [{path: /}, {path: /catalogue, cache: anonymous}]}
# A program on the edge host's loopback plays both app hosts.
topology_addresses: >-
  {{ dict(groups['all'] | zip(groups['all'] | map('extract', hostvars, 'address')))
  | combine({'app1': '127.0.0.2', 'app2': '127.0.0.3'}) }}
