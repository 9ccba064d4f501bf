---
- name: Reload Swift's gateway
  ansible.builtin.systemd_service:
    name: swift-gateway
    state: reloaded
  when: not ansible_check_mode

# One host at a time. The unit has started when Swift answers.
- name: Restart Swift
  ansible.builtin.systemd_service:
    name: swift
    state: restarted
  throttle: 1
  when: not ansible_check_mode and __swift_started.status.ActiveState == 'active'
