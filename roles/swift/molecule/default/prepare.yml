---
- name: Prepare
  hosts: data
  become: true
  gather_facts: false
  roles:
    - role: pki
