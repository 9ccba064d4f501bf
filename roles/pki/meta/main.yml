---
galaxy_info:
  role_name: pki
  author: Freehold
  description: Certificate authority on the controller, and the renewal of certificates on every host
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [trixie]
dependencies:
  - role: topology
