---
galaxy_info:
  standalone: false
  description: Two Valkey clusters, one for sessions and one for the cache, over TLS
dependencies:
  - role: topology
