---
- name: Converge
  hosts: ops1
  become: true
  gather_facts: false
  roles:
    - role: victorialogs
      vars:
        victorialogs_retention_mb: 64
