---
galaxy_info:
  standalone: false
  description: Addresses, endpoints and the access matrix that roles share
dependencies:
  - role: sample_shop
