---
# With --check, a new host has no unit to start yet.
- name: Start and enable oauth2-proxy
  freehold.platform.units:
    names: [oauth2-proxy]
  register: __oauth2_proxy_started
  when: not (ansible_check_mode and __oauth2_proxy_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
