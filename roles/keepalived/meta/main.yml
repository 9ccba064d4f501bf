---
galaxy_info:
  standalone: false
  description: keepalived, which moves the virtual IP (VIP) to an edge host that works
dependencies:
  - role: topology
