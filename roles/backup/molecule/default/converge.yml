---
- name: Converge
  hosts: ops2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: backup
