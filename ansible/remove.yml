---
# Deletes the database, Valkey, queues, bucket, login and volume that have the name `service`, and that nothing in the
# inventory uses any more. `freehold remove --delete-data` runs it after site.yml, which stops their users.
# `kinds`, such as [postgres, volume], limits it to these.
- name: Wait for other operators
  import_playbook: turn.yml
  vars: {__turn_applies: true}

- name: Delete the data of a service
  hosts: [postgres, valkey, rabbitmq, identity, app]
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: topology
  tasks:
    - name: Check the request
      freehold.platform.preflight:
        rules:
          - that: not dict(name=service | default('') | string) | freehold.platform.text_problems
            msg: "Name the service with -e service=NAME (it is `{{ service | default('') }}`)."
          - that: confirm | default('') == inventory_dir | basename
            msg: This deletes data. To confirm it, add -e confirm={{ inventory_dir | basename }}.
          # A wrong need counts as none, so its data would seem unused.
          - that: topology_needs.problems | length == 0
            msg: "services: {{ topology_needs.problems | join('. ') }}."
          - that: ansible_limit is undefined and not ansible_check_mode
            msg: Data is deleted on all hosts or on none. Leave --limit and --check out.

    - name: Find the stores that need not run
      ansible.builtin.import_role: {name: topology, tasks_from: idle_stores}

    - name: Delete what the host has of it
      ansible.builtin.include_role:
        name: "{{ __remove_part.role }}"
        tasks_from: remove
      vars:
        __removed_name: "{{ __remove_part.name }}"
      when: __remove_part.group in group_names and __remove_part.group not in topology_idle_stores
      loop: "{{ topology_needs | freehold.platform.unused_data(service | string, kinds | default([])) }}"
      loop_control: {loop_var: __remove_part}
