---
# With --check, a new host has no service to start yet.
- name: Start and enable Prometheus and the blackbox exporter
  freehold.platform.units:
    names: [prometheus, prometheus-blackbox-exporter]
  when: not (ansible_check_mode and __prometheus_installed is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
