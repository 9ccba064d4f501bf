---
galaxy_info:
  role_name: waf
  author: Freehold
  description: nginx with ModSecurity, which inspects requests for the edge
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
