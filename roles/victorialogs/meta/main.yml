---
galaxy_info:
  standalone: false
  description: VictoriaLogs, which stores the logs of all hosts and searches them
dependencies:
  - role: topology
