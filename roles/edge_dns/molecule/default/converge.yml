---
- name: Converge
  hosts: edge2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: edge_dns
