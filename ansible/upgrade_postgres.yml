---
# Converts the databases to the major version in `topology_postgres_version`, a newer or an older one. PostgreSQL is
# stopped meanwhile. After an interruption, run it again. `trial=true` only installs the packages and converts the
# schemas as a trial. `abandon=ENVIRONMENT` converts nothing, and returns to the data from before the last conversion.
# See docs/operate/hosts.md#change-the-major-version-of-postgresql.
- name: Wait for other operators
  import_playbook: turn.yml

- name: Change the version of PostgreSQL
  hosts: postgres
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  any_errors_fatal: true
  gather_facts: true
  gather_subset: ["!all", "!min", hardware, virtual]
  roles:
    - role: topology
  tasks:
    - name: Find the stores that need not run
      ansible.builtin.import_role: {name: topology, tasks_from: idle_stores}

    - name: Check the databases
      ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_check}

    - name: Check the backups
      ansible.builtin.include_role: {name: backup, tasks_from: upgrade_wait}
      when: __patroni_converts

    - name: End after a trial, or if the databases have this version
      ansible.builtin.meta: end_play
      when: trial | default(false) | bool or not (__patroni_converts or __patroni_unfinished or abandon | default)

    - name: Convert the data
      when: __patroni_converts
      block:
        - name: Stop PostgreSQL and convert a copy
          ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_convert}

        - name: Archive the last WAL of the old version
          ansible.builtin.include_role: {name: backup, tasks_from: upgrade_wait}

        - name: Switch to the copy
          ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_switch}
      rescue:
        - name: Start the previous version again
          ansible.builtin.systemd_service:
            name: patroni
            state: started

        - name: Stop the upgrade
          ansible.builtin.fail:
            msg: The conversion failed. The previous version of PostgreSQL is started again, with all its data.

    - name: Abandon the upgrade
      when: abandon | default('') | length > 0
      block:
        - name: Stop the new version
          ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_abandon}

        - name: Delete the WAL that no place will take
          ansible.builtin.include_role: {name: backup, tasks_from: upgrade_abandon}

        - name: Switch to the data from before the upgrade
          ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_switch}

    - name: Start the other version
      ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_start}

    - name: Back up the other version
      ansible.builtin.include_role: {name: backup, tasks_from: upgrade}

    - name: Wait for the standbys
      ansible.builtin.include_role: {name: patroni, tasks_from: upgrade_end}
