---
galaxy_info:
  standalone: false
  description: Autoscaler, which adapts the number of service replicas and of hosts to the load
dependencies:
  - role: topology
