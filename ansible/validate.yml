---
# Checks an inventory: the types of all variables, and the rules of every role. Run it after each change of an
# inventory, before site.yml. It connects to no host and changes nothing. What only a host can tell (its system, memory
# and disk) is assumed to be right here; site.yml checks it.
- name: Check the inventory
  hosts: all
  gather_facts: false
  become: false
  connection: local
  any_errors_fatal: false
  vars:
    # The roles that site.yml runs on the host.
    __validate_plays: "{{ lookup('ansible.builtin.file', playbook_dir ~ '/site.yml') | from_yaml }}"
    __validate_roles: >-
      {%- set roles = [] -%}
      {%- for play in __validate_plays | selectattr('hosts', 'defined')
            if [play.hosts] | flatten | intersect(group_names + ['all']) -%}
      {%- set _ = roles.extend(play.roles | default([]) | map(attribute='role')) -%}
      {%- endfor -%}
      {{ roles | unique + (['openbao'] if 'identity' in group_names else [])
         + (['waf', 'edge_cache', 'edge_dns', 'edge_bgp'] if 'edge' in group_names else []) }}
    __validate_providers: "{{ ['fleet'] if fleet_provider is defined else [] }}"
    __validate_budget: >-
      {%- set names = query('ansible.builtin.varnames', '^__.+_budget_mb$') -%}
      {{ dict(names | map('regex_replace', '^__|_budget_mb$', '')
              | zip(query('ansible.builtin.vars', *names) | map('int')) | selectattr(1)) }}
  tasks:
    - name: Refuse removed names
      ansible.builtin.import_tasks: tasks/removed_names.yml

    - name: Check the variables that all roles share
      freehold.platform.preflight:
        roles: [topology]
      run_once: true

    - name: Warn about a state folder that another inventory uses too
      ansible.builtin.debug:
        msg: "{{ __validate_warning }}"
      when: __validate_warning | length > 0
      run_once: true
      vars:
        __validate_warning: "{{ inventory_dir | freehold.platform.state_folder_warning }}"

    - name: Check each role's variables
      freehold.platform.preflight:
        hosts: "{{ ansible_play_hosts }}"
        roles: "{{ __validate_roles + __validate_providers }}"
        # Not a refusal: parts rarely use all of their memory at the same time.
        warnings:
          - that: topology_memory_parts | int == 1 or __validate_budget.values() | sum <= memory_mb | int
            msg: >-
              Memory can run out on {{ inventory_hostname }}: its parts may need
              {{ __validate_budget.values() | sum }} MB, but memory_mb is {{ memory_mb }}
              ({{ __validate_budget | dictsort(by='value', reverse=true) | map('join', ' ') | join(', ') }}).
              Lower a service's `memory_mb`, `replicas` or `scaling.max`, or add memory (docs/reference/inventory.md).
        variables:
          ansible_facts:
            distribution: Debian
            distribution_major_version: "13"
            distribution_version: "13"
            memtotal_mb: "{{ memory_mb | default(0) | int }}"
            mounts: []
            virtualization_type: container
            virtualization_role: guest
      register: __validate
      run_once: true

    - name: Report all problems
      freehold.platform.preflight:
        rules:
          - that: inventory_hostname not in __validate.refused
            msg: "{{ __validate.refused[inventory_hostname] | join('\n') }}"
