---
# The target keeps the four instances running, and the timer that distributes the primaries over the hosts.
- name: Start and enable the Valkey instances
  freehold.platform.units:
    names: ["{{ __valkey_target }}"]
  register: __valkey_started
  when: not (ansible_check_mode and __valkey_written is changed)

- name: Form the clusters
  freehold.platform.valkey_cluster:
    clusters: "{{ __valkey_formation }}"
    required: "{{ ansible_play_hosts | map('extract', topology_addresses) | list }}"
    user: "{{ __valkey_login.user }}"
    password: "{{ __valkey_login.password }}"
    ca_file: "{{ __valkey_login.ca_file }}"
    timeout: "{{ valkey_form_seconds }}"
  run_once: true

# This also stops those that no service needs any more.
- name: Start the Valkeys of services
  ansible.builtin.import_tasks: own.yml
  vars: {__valkey_state: started}

- name: Give each of them a primary
  ansible.builtin.import_tasks: own.yml
  vars: {__valkey_state: formed}
  run_once: true
  when: topology_own_valkeys | length > 0

# With --check, a new host has no service to start yet.
- name: Start and enable the Valkey exporter
  freehold.platform.units:
    names: [prometheus-redis-exporter]
  when: not (ansible_check_mode and __valkey_installed is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
