---
galaxy_info:
  standalone: false
  description: oauth2-proxy, which lets operators search logs in a browser
dependencies:
  - role: topology
