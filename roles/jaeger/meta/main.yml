---
galaxy_info:
  standalone: false
  description: Jaeger, which stores traces and searches them
dependencies:
  - role: topology
