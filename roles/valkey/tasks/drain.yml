---
- name: Keep this host from taking Valkey's primaries back
  ansible.builtin.systemd_service:
    name: "freehold-valkey-spread.{{ item }}"
    state: stopped
  loop: [timer, service]

- name: Let the replicas of this host's primaries take over
  ansible.builtin.import_tasks: maintain.yml
  vars: {__valkey_state: drained}

- name: Move the primaries of the services' Valkeys to other hosts
  ansible.builtin.import_tasks: own.yml
  vars: {__valkey_state: drained}
  when: __valkey_own | length > 0
