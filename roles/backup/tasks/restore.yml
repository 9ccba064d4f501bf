---
# The database keeps running until the restored one is ready.
- name: Check the request before anything changes
  freehold.platform.preflight:
    rules:
      - that: confirm | default('') == inventory_dir | basename
        msg: "A restore replaces all databases. To confirm it, give -e confirm={{ inventory_dir | basename }}."
      - that: groups['postgres'] | difference(ansible_play_hosts) | length == 0
        msg: A restore needs all hosts of the group postgres. One that kept its data could become the primary again.

- name: Check that the databases have the inventory's version of PostgreSQL
  freehold.platform.postgres_version:
    state: matched
    version: "{{ __backup_version }}"

- name: Check that each host has room for the restored database
  ansible.builtin.command: "{{ __backup_program }} restore-check --to={{ to | float }} --place={{ place | quote }}"
  changed_when: false
  when: __backup_has_database

- name: Archive the newest WAL
  ansible.builtin.command: "{{ __backup_program }} flush"
  changed_when: true
  when: __backup_has_database

- name: Restore the database next to the running one
  ansible.builtin.command: "{{ __backup_program }} restore-fetch --to={{ to | float }} --place={{ place | quote }}"
  changed_when: true
  when: __backup_is_first

- name: Archive the newest WAL again, so that the restore can be undone
  ansible.builtin.command: "{{ __backup_program }} flush"
  changed_when: true
  when: __backup_has_database

- name: Find the standbys
  ansible.builtin.stat:
    path: "{{ __backup_data_dir }}/standby.signal"
  register: __backup_standby

# First, so that none of them becomes the primary.
- name: Stop the standbys
  ansible.builtin.systemd_service:
    name: patroni
    state: stopped
  when: __backup_standby.stat.exists

- name: Stop the primary
  ansible.builtin.systemd_service:
    name: patroni
    state: stopped

- name: Keep the old data folder under another name
  ansible.builtin.command: "{{ __backup_program }} restore-set-aside"
  changed_when: true
  when: __backup_has_database

- name: Delete the data of read replicas
  ansible.builtin.file:
    path: "{{ __backup_data_dir }}"
    state: absent
  when: "'replica' in group_names"

- name: Move the restored database to the data folder
  ansible.builtin.command: "{{ __backup_program }} restore-go-live"
  changed_when: true
  when: __backup_is_first
