---
- name: Find the hosts with data
  freehold.platform.postgres_version:
    state: looked
    version: "{{ __patroni_version }}"
  register: __patroni_now

- name: Install the packages
  ansible.builtin.import_tasks: install.yml

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yml

# It reads the place of its data only when it starts. A reboot may have started it with the old configuration.
- name: Start Patroni
  ansible.builtin.systemd_service:
    name: patroni
    state: "{{ 'started' if __patroni_now.configured == __patroni_version | int else 'restarted' }}"

# The others can take long to copy the primary. Statistics and backups do not wait for them.
- name: Wait for the hosts with data
  ansible.builtin.import_tasks: service.yml
  when: __patroni_now.is_ready

- name: Update the extensions and the statistics
  freehold.platform.postgres_version:
    state: tuned
    version: "{{ __patroni_version }}"
    port: "{{ topology_ports.postgres }}"
  register: __patroni_tuned
  when: __patroni_member.primary | default(false)
