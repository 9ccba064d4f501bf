---
# Gives the operator with the address `invited` a temporary password. `freehold invite` runs it on one host, and prints
# the password.
- name: Invite an operator
  hosts: identity
  become: true
  gather_facts: false
  tasks:
    - name: Ask Keycloak for a temporary password
      ansible.builtin.include_role:
        name: keycloak
        tasks_from: invite.yml
