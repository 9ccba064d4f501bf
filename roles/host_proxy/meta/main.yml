---
galaxy_info:
  standalone: false
  description: HAProxy on each app and ops host, which forwards requests to services and connects them to PostgreSQL
dependencies:
  - role: topology
