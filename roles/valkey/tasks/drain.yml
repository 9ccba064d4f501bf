---
- name: Keep this host from taking Valkey's primaries back
  ansible.builtin.systemd_service:
    name: "freehold-valkey-spread.{{ item }}"
    state: stopped
  loop: [timer, service]

- name: Let the replicas of this host's primaries take over
  ansible.builtin.import_tasks: maintain.yml
  vars: {__valkey_state: drained}
