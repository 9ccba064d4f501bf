---
# `__valkey_state` is started, formed, whole or drained.
- name: Wait until the Valkeys of services are {{ __valkey_state }}
  freehold.platform.valkey_own:
    state: "{{ __valkey_state }}"
    valkeys: "{{ __valkey_chosen }}"
    replica_passwords: >-
      {%- set found = [] -%}
      {%- for own in __valkey_chosen -%}
      {%- set _ = found.append(valkey_node_password | freehold.platform.needs_password('replica', own.name)) -%}
      {%- endfor -%}
      {{ found }}
    watch: "{{ __valkey_own_watch }}"
    address: "{{ __valkey_address }}"
    addresses: "{{ __valkey_own_addresses }}"
    required: "{{ ansible_play_hosts | map('extract', topology_addresses) | list }}"
    user: "{{ __valkey_login.user }}"
    password: "{{ __valkey_login.password }}"
    ca_file: "{{ __valkey_login.ca_file }}"
    timeout: "{{ valkey_form_seconds }}"
  vars:
    # One host forms them for all, even if it has no copy itself.
    __valkey_chosen: "{{ topology_own_valkeys if __valkey_state == 'formed' else __valkey_own }}"
