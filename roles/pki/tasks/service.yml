---
# With --check, a new host has no timer to start yet.
- name: Start and enable the timer that renews certificates
  ansible.builtin.systemd_service:
    name: renew-certificates.timer
    enabled: true
    state: "{{ 'restarted' if __pki_written is changed else 'started' }}"
  when: not (ansible_check_mode and __pki_written is changed)
  tags: [certificates]
