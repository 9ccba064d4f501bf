---
galaxy_info:
  standalone: false
  description: BIRD, which announces the address of the site to routers
dependencies:
  - role: topology
