---
# For the playbooks that change hosts: waits until no other controller does, and takes over what that one left.
# `new_authority=true` continues although the hosts' certificate authority is lost (docs/operate/people.md).
# With `__turn_applies`, an inventory that is behind the hosts is refused, unless `apply_outdated=true`.
- name: Wait for other operators
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Refuse removed names
      ansible.builtin.import_tasks: tasks/removed_names.yml

    - name: Lock the hosts and update the state folder
      freehold.platform.turn:
        hosts: "{{ groups['etcd'] | default([]) | sort }}"
        folder: "{{ topology_state_dir }}"
        passphrase: "{{ backup_passphrase | default('') }}"
        earlier_passphrases: "{{ backup_passphrases_previous | default([]) }}"
        ca_file: "{{ topology_ca_file | default(topology_pki_dir | default('/etc/freehold/pki') ~ '/ca.crt') }}"
        new_authority: "{{ new_authority | default(false) }}"
        applies: "{{ inventory_dir | default('', true) if __turn_applies | default(false) else '' }}"
        overwrite: "{{ apply_outdated | default(false) | bool or recover | default(false) | bool }}"
      when: not ansible_check_mode and topology_state_dir | default('') | length > 0
      run_once: true  # noqa: run-once[task]

    - name: Reload the inventory with the hosts that others added
      ansible.builtin.meta: refresh_inventory
