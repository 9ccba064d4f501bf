---
- name: Start the name server with the current configuration, on one host at a time
  ansible.builtin.systemd_service:
    name: edge-dns
    enabled: true
    state: "{{ 'restarted' if __edge_dns_written is changed else 'started' }}"
  throttle: 1
