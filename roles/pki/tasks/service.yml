---
# With --check, a new host has no timer to start yet.
- name: Start and enable the timer that renews certificates
  freehold.platform.units:
    names: [renew-certificates.timer]
    state: "{{ 'restarted' if __pki_written is changed else 'started' }}"
  when: not (ansible_check_mode and __pki_written is changed)
  tags: [certificates]
