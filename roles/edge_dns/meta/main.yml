---
galaxy_info:
  role_name: edge_dns
  author: Freehold
  description: PowerDNS, which gives users the addresses of healthy edge hosts
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
