---
# Prints who may use what, for `freehold access`. Connects to no host.
- name: Print the access matrix
  hosts: all
  gather_facts: false
  become: false
  roles:
    - role: topology
  tasks:
    - name: Load the defaults of the roles that have users
      ansible.builtin.include_role:
        name: "{{ item }}"
        tasks_from: preflight
        public: true
        rolespec_validate: false
        apply: {when: false}
      loop: [patroni, rabbitmq, valkey, keycloak]

    # Each host has its own, because an inventory can set these variables for a group.
    - name: Collect the users and secrets of this host
      ansible.builtin.set_fact:
        __access:
          secrets: "{{ dict(__access_names | zip(query('ansible.builtin.vars', *__access_names, default=''))) }}"
          postgres: "{{ patroni_users if 'postgres' in group_names else [] }}"
          databases: "{{ patroni_databases if 'postgres' in group_names else [] }}"
          rabbitmq: "{{ rabbitmq_users if 'rabbitmq' in group_names else [] }}"
          valkey: "{{ valkey_users if 'valkey' in group_names else [] }}"
          clients: "{{ keycloak_machines + keycloak_browsers if 'identity' in group_names else [] }}"
      vars:
        __access_here: "{{ topology_services | selectattr('hosts', 'in', group_names) }}"
        __access_names: >-
          {{ (__access_here | map(attribute='secrets') + __access_here | map(attribute='pre_deploy_secrets'))
             | flatten | unique }}
      no_log: true

    # Once, because the rows cover all hosts.
    - name: Print the rows
      ansible.builtin.debug:
        msg: "{{ __access_inventory | freehold.platform.access_rows }}"
      vars:
        __access_inventory:
          hosts: "{{ ansible_play_hosts | map('extract', hostvars, '__access') }}"
          services: "{{ topology_services }}"
          problems: "{{ topology_needs.problems }}"
          stored: "{{ service_secrets | default({}) }}"
          buckets: "{{ topology_all_buckets if topology_storage_hosts else [] }}"
          bucket_keys: "{{ topology_bucket_keys }}"
          people: "{{ topology_people }}"
          deploy_keys: "{{ topology_deploy_rights }}"
          login: "{{ ansible_user | default('') }}"
      run_once: true  # noqa: run-once[task]
