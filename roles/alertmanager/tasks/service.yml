---
# With --check, a new host has no service to start yet.
- name: Start and enable Alertmanager
  freehold.platform.units:
    names: [prometheus-alertmanager]
  when: not (ansible_check_mode and __alertmanager_installed is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
