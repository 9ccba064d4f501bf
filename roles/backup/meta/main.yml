---
galaxy_info:
  role_name: backup
  author: Freehold
  description: Encrypted backups at two places, with a restore test every night
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
