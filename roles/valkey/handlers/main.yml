---
# Running instances accept most settings, the users and the certificate. For other settings, a later play restarts them,
# one host at a time. Instances that this run has started have read the new files.
- name: Apply the settings of Valkey
  freehold.platform.valkey_settings:
    instances: "{{ __valkey_runtime + __valkey_own_runtime }}"
    user: "{{ __valkey_login.user }}"
    password: "{{ __valkey_login.password }}"
    ca_file: "{{ __valkey_login.ca_file }}"
  register: __valkey_applied
  when: not (__valkey_started | default({}) is changed)
  notify: Schedule a rolling restart of Valkey

# They read their files only when they start. Clients do not use them.
- name: Restart the Sentinels
  ansible.builtin.command: systemctl try-restart valkey-own@*.sentinel.service  # noqa: command-instead-of-module
  changed_when: true
  when:
    - __valkey_own | length > 0
    - __valkey_certified | default({}) is changed
      or __valkey_written.changed_files | default([]) != [__valkey_spread_command]
  listen: Apply the settings of Valkey

- name: Schedule a rolling restart of Valkey
  ansible.builtin.group_by:
    key: roll_valkey
  when: __valkey_applied.restart | default([]) | length > 0

- name: Restart the Valkey exporter
  ansible.builtin.systemd_service:
    name: prometheus-redis-exporter
    state: restarted
  when: not (ansible_check_mode and __valkey_installed is changed)
