---
- name: Converge
  hosts: edge1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: edge_cache
    - role: haproxy
