---
galaxy_info:
  role_name: edge_bgp
  author: Freehold
  description: BIRD, which announces the address of the site to routers
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
