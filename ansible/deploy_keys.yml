---
# Applies only topology_deploy_keys, for `freehold deploy-keys`. A host that is down does not keep a key valid on the
# others.
- name: Wait for other operators
  import_playbook: turn.yml
  vars: {__turn_applies: true}

- name: Apply the deploy keys
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  tasks:
    - name: Add and remove deploy keys
      ansible.builtin.import_role:
        name: base
        tasks_from: deploy_keys
