---
# With --check, a new host has no unit to start yet.
- name: Start and enable Jaeger and the timer that limits its size
  freehold.platform.units:
    names: [jaeger.service, jaeger-bound.timer]
  register: __jaeger_started
  when: not (ansible_check_mode and __jaeger_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
