---
- name: Reload Swift's gateway
  ansible.builtin.systemd_service:
    name: swift-gateway
    state: reloaded
  when: not ansible_check_mode

# One host at a time, and no further one after a failure. The unit has started when Swift answers. A host whose starts
# keep failing is `activating`, which sorts first.
- name: Restart Swift
  ansible.builtin.systemd_service:
    name: swift
    state: restarted
  run_once: true  # noqa: run-once[task]
  delegate_to: "{{ item[1] }}"
  loop: "{{ [] if ansible_check_mode or '' in __swift_states else __swift_states | zip(__swift_playing) | sort }}"
  loop_control:
    break_when: __swift_restarted is failed or __swift_restarted is unreachable
  register: __swift_restarted
  when: hostvars[item[1]]['__swift_written'] is changed and item[0] in ['activating', 'active']
