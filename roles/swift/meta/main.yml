---
galaxy_info:
  role_name: swift
  author: Freehold
  description: Buckets with the S3 API, stored by OpenStack Swift
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
