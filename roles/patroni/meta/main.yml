---
galaxy_info:
  standalone: false
  description: PostgreSQL 17 kept highly available by Patroni
dependencies:
  - role: topology
