---
galaxy_info:
  standalone: false
  description: Connection pooler for each PostgreSQL
dependencies:
  - role: topology
