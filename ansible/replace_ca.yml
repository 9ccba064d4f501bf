---
# Does one `step` of `freehold replace-ca` on the controller: trust, sign or forget. It runs site.yml after each.
- name: Wait for other operators
  import_playbook: turn.yml

- name: Replace the certificate authority
  hosts: all[0]
  strategy: freehold.platform.freehold
  gather_facts: false
  tasks:
    - name: Do the step
      ansible.builtin.include_role: {name: pki, tasks_from: replace}
      vars: {__pki_step: "{{ step }}"}
