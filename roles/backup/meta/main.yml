---
galaxy_info:
  standalone: false
  description: Encrypted backups at two places, with a restore test every night
dependencies:
  - role: topology
