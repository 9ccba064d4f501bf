---
# With --check, a new host has no unit to start yet.
- name: Start and enable VictoriaLogs and the timer that limits its size
  freehold.platform.units:
    names: [victorialogs.service, victorialogs-bound.timer]
  register: __victorialogs_started
  when: not (ansible_check_mode and __victorialogs_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
