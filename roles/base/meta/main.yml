---
galaxy_info:
  standalone: false
  description: >-
    Base setup of every host: hardened SSH, time synchronisation, host names and a persistent journal of limited size
dependencies:
  - role: topology
