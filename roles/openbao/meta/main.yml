---
galaxy_info:
  standalone: false
  description: OpenBao, which encrypts and decrypts data for services
dependencies:
  - role: topology
