---
# With --check, a new host has no unit to start yet.
- name: Start and enable the autoscaler
  freehold.platform.units:
    names: [freehold-autoscaler]
  register: __autoscaler_started
  when: not (ansible_check_mode and __autoscaler_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
