---
galaxy_info:
  standalone: false
  description: HAProxy on the edge, which terminates TLS and balances requests over the app hosts
dependencies:
  - role: topology
