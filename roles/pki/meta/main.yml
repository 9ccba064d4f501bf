---
galaxy_info:
  standalone: false
  description: Certificate authority on the controller, and the renewal of certificates on every host
dependencies:
  - role: topology
