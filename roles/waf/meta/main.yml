---
galaxy_info:
  standalone: false
  description: nginx with ModSecurity, which inspects requests for the edge
dependencies:
  - role: topology
