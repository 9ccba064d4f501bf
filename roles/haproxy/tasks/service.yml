---
# With --check, a new host has no service to start yet.
- name: Start and enable HAProxy
  freehold.platform.units:
    names: [haproxy]
  register: __haproxy_started
  when: not (ansible_check_mode and __haproxy_installed is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers

# After the reload, because HAProxy answers the authority's challenges.
- name: Run the agent for the public certificate, or remove it
  ansible.builtin.include_tasks: public_certificate.yml
  when: __haproxy_acme or __haproxy_acme_signs | intersect(__haproxy_written.changed_files) | length > 0

- name: Reset the shares that an interrupted deploy left
  ansible.builtin.import_tasks: equal.yml
  when: not (ansible_check_mode and (__haproxy_installed is changed or __haproxy_started is changed))
