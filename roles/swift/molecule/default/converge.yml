---
- name: Converge
  hosts: data
  become: true
  gather_facts: false
  vars:
    topology_storage_hosts: "{{ groups['data'] | sort }}"
  roles:
    - role: swift
