---
galaxy_info:
  role_name: sample_shop
  author: Freehold
  description: The variables of the sample shop
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies: []
