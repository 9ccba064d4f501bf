---
# `__valkey_state` is restarted, whole or drained. Each waits until the clusters are healthy.
- name: Wait until this host's instances of Valkey are {{ __valkey_state }}
  freehold.platform.valkey_roll:
    state: "{{ __valkey_state }}"
    instances: "{{ __valkey_runtime }}"
    zones: "{{ __valkey_spread_config.zones }}"
    user: "{{ __valkey_login.user }}"
    password: "{{ __valkey_login.password }}"
    ca_file: "{{ __valkey_login.ca_file }}"
    timeout: "{{ valkey_form_seconds }}"
