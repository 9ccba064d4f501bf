---
# With `throttle`, the other hosts would also restart after a failure.
- name: Start the name server with the current configuration, on one host at a time
  ansible.builtin.systemd_service:
    name: edge-dns
    enabled: true
    state: "{{ 'restarted' if hostvars[item]['__edge_dns_written'] is changed else 'started' }}"
  run_once: true  # noqa: run-once[task]
  delegate_to: "{{ item }}"
  loop: "{{ ansible_play_batch }}"
  loop_control:
    break_when: __edge_dns_started is failed or __edge_dns_started is unreachable
  register: __edge_dns_started
