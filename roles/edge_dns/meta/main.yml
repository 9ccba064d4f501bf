---
galaxy_info:
  standalone: false
  description: PowerDNS, which gives users the addresses of healthy edge hosts
dependencies:
  - role: topology
