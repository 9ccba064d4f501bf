---
# With --check, a new host has no unit to start yet.
- name: Start and enable Grafana
  freehold.platform.units:
    names: [grafana]
  register: __grafana_started
  when: not (ansible_check_mode and __grafana_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
