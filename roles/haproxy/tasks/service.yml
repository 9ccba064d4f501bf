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

# The program runs only during a canary, so a change needs no restart of it.
- name: Install the program that gives a canary its share of the requests
  freehold.platform.config_files:
    files: "{{ __haproxy_canary_files }}"
  register: __haproxy_canary_written

- name: Listen for the leaders of releases
  freehold.platform.units:
    names: [edge-canary.socket]
    state: "{{ 'restarted' if __haproxy_canary_socket in __haproxy_canary_written.changed_files else 'started' }}"
  when: not (ansible_check_mode and __haproxy_canary_written is changed)
