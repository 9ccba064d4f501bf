---
# Replaces all databases with those of an earlier time. `freehold restore --in-place` runs this with `to` (seconds since
# 1970), `place` (empty for any) and `confirm` (the name of the environment). After an interruption, run it again.
- name: Wait for other operators
  import_playbook: turn.yml

- name: Restore PostgreSQL
  hosts: postgres
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  any_errors_fatal: true
  gather_facts: true
  gather_subset: ["!all", "!min", hardware, virtual]
  tasks:
    - name: Replace the data
      ansible.builtin.include_role:
        name: backup
        tasks_from: restore.yml

    - name: Start the cluster, with the users and settings of the inventory
      ansible.builtin.include_role:
        name: patroni

- name: Remove later data from the cache
  hosts: valkey
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  tasks:
    - name: Find the stores that need not run
      ansible.builtin.import_role: {name: topology, tasks_from: idle_stores}

    - name: Empty the cache
      ansible.builtin.include_role:
        name: valkey
        tasks_from: empty_cache.yml
      when: "'valkey' not in topology_idle_stores"

- name: Remove later users from Keycloak's memory
  hosts: identity
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  tasks:
    - name: Restart all servers together
      ansible.builtin.include_role:
        name: keycloak
        tasks_from: roll.yml

    - name: Give Keycloak the secrets and clients of the inventory
      ansible.builtin.include_role:
        name: keycloak
        tasks_from: realm.yml
