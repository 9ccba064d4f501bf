---
galaxy_info:
  role_name: edge_cache
  author: Freehold
  description: Varnish, which caches public responses for the edge
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
