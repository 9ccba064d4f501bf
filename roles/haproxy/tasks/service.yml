---
# With --check, a new host has no service to start yet.
- name: Start and enable HAProxy, and the timer that renews a public certificate
  freehold.platform.units:
    names: "{{ ['haproxy'] + (['public-certificate.timer'] if __haproxy_has_timer else []) }}"
  vars:
    __haproxy_has_timer: "{{ haproxy_acme | bool and not (ansible_check_mode and __haproxy_written is changed) }}"
  register: __haproxy_started
  when: not (ansible_check_mode and __haproxy_installed is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers

- name: Reset the shares that an interrupted deploy left
  ansible.builtin.import_tasks: equal.yml
  when: not (ansible_check_mode and (__haproxy_installed is changed or __haproxy_started is changed))
