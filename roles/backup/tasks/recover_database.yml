---
- name: Check that the hosts have no database
  ansible.builtin.command: "{{ __backup_program }} recover-begin"
  changed_when: true
  when: __backup_is_here

- name: Put the off-site storage back to the chosen time
  ansible.builtin.command: "{{ __backup_program }} recover-rewind --to={{ __backup_as_of }}"
  changed_when: true
  when: __backup_is_first and __backup_as_of > 0

- name: Install PostgreSQL
  ansible.builtin.include_role:
    name: patroni
    tasks_from: install.yml
  when: __backup_is_first

# Patroni then finds data on this host, and the other hosts copy it.
- name: Restore PostgreSQL from the off-site storage
  ansible.builtin.command: "{{ __backup_program }} recover-database"
  changed_when: true
  when: __backup_is_first
