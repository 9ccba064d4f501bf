---
galaxy_info:
  standalone: false
  description: Alertmanager, which notifies people of alerts, in one cluster over all of its hosts
dependencies:
  - role: topology
