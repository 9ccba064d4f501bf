---
galaxy_info:
  standalone: false
  description: Grafana, which shows dashboards, logs and traces to operators
dependencies:
  - role: topology
