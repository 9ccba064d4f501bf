---
# Replicas refuse the command, and get it from their primary.
- name: Delete all keys of the caches
  ansible.builtin.command:
    cmd: "valkey-cli --tls --cacert {{ topology_ca_file }} -h {{ __valkey_address }} -p {{ item }}"
    stdin: "AUTH admin {{ valkey_admin_password | freehold.platform.double_quoted }}\nFLUSHALL"
  loop: "{{ __valkey_ports.cache + __valkey_own | selectattr('evict') | map(attribute='port') }}"
  register: __valkey_emptied
  changed_when: __valkey_emptied.stdout_lines == ['OK', 'OK']
  failed_when: __valkey_emptied.stdout is not match('OK\s+(OK|READONLY)')
  no_log: true
