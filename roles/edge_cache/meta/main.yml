---
galaxy_info:
  standalone: false
  description: Varnish, which caches public responses for the edge
dependencies:
  - role: topology
