---
galaxy_info:
  standalone: false
  description: Metrics of the host, which only the Prometheus servers can read
dependencies:
  - role: topology
