---
- name: Let this host take Valkey's primaries back
  ansible.builtin.systemd_service:
    name: freehold-valkey-spread.timer
    state: started
