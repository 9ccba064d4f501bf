---
- name: Prepare
  hosts: ops2
  gather_facts: false
  tasks:
    - name: Put OpenBao into the controller's cache
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, tests.support.openbao]
        chdir: "{{ lookup('ansible.builtin.env', 'FREEHOLD_ROOT') }}"
      delegate_to: localhost
      become: false
      changed_when: true
