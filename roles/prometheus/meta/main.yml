---
galaxy_info:
  standalone: false
  description: Prometheus server that watches every component of the platform, and the rules of its alerts
dependencies:
  - role: topology
