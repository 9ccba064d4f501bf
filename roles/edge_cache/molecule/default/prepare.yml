---
- name: Prepare
  hosts: edge1
  become: true
  gather_facts: false
  roles:
    - role: pki
