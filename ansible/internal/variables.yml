---
# Prints variables of hosts for commands such as `freehold status`, including the defaults that all roles share.
# Connects to no host.
- name: Print variables
  hosts: "{{ asked_hosts | default('all') }}"
  gather_facts: false
  become: false
  tasks:
    - name: Load the defaults that all roles share
      ansible.builtin.import_role:
        name: topology
        rolespec_validate: false

    - name: Print the values
      ansible.builtin.debug:
        msg: "{{ dict(asked_names | zip(query('ansible.builtin.vars', *asked_names, default=''))) }}"
