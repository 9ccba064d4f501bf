---
- name: Delete the files of the Valkey {{ service }}
  ansible.builtin.file:
    path: "{{ __valkey_own_data }}/{{ service }}"
    state: absent

# Not if they may belong to an entry of valkey_users.
- name: Delete the keys in the shared clusters that start with {{ service }}
  freehold.platform.valkey_keys:
    prefix: "{{ service }}:"
    address: "{{ __valkey_address }}"
    ports: "{{ __valkey_instances | map(attribute='port') }}"
    kept: "{{ valkey_users | map(attribute='key_patterns') | flatten }}"
    user: "{{ __valkey_login.user }}"
    password: "{{ __valkey_login.password }}"
    ca_file: "{{ __valkey_login.ca_file }}"
