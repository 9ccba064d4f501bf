---
galaxy_info:
  standalone: false
  description: Sends the journal of each host to every VictoriaLogs
dependencies:
  - role: topology
