---
- name: Prepare
  hosts: ops1
  become: true
  gather_facts: false
  roles:
    - role: pki
    - role: host_proxy
