---
galaxy_info:
  role_name: openbao
  author: Freehold
  description: OpenBao, which encrypts and decrypts data for services
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
