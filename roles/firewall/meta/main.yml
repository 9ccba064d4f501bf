---
galaxy_info:
  standalone: false
  description: Firewall of each host, whose nftables rules are generated from the access matrix
dependencies:
  - role: topology
