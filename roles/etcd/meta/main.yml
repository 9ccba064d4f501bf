---
galaxy_info:
  standalone: false
  description: etcd, the consensus store for PostgreSQL's failover, deployed images and scaling
dependencies:
  - role: topology
