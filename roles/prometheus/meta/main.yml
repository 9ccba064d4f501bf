---
galaxy_info:
  role_name: prometheus
  author: Freehold
  description: Prometheus server that watches every component of the platform, and the rules of its alerts
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
