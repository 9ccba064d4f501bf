---
galaxy_info:
  role_name: topology
  author: Freehold
  description: Addresses, endpoints and the access matrix that roles share
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: sample_shop
