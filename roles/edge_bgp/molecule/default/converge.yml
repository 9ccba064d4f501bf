---
- name: Converge
  hosts: edge
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: edge_bgp
