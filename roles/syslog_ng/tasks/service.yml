---
# With --check, a new host has no unit to start yet.
- name: Start and enable syslog-ng and the timer of its metrics
  freehold.platform.units:
    names: [syslog-ng]
  register: __syslog_ng_started
  when: not (ansible_check_mode and __syslog_ng_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
