---
galaxy_info:
  standalone: false
  description: Containers of the services as systemd units on networks of their own
dependencies:
  - role: topology
