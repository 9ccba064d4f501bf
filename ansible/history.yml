---
# Reads from etcd which images each service ran, since when, and who changed them. `freehold history` prints this as
# a table.
- name: Read the history of the services
  hosts: app
  become: true
  gather_facts: false
  tasks:
    - name: Read the record
      ansible.builtin.include_role:
        name: service
        tasks_from: history.yml
