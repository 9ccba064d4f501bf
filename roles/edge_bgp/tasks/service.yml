---
- name: Start BIRD with the current configuration, on one host at a time
  ansible.builtin.systemd_service:
    name: edge-bgp
    enabled: true
    state: "{{ 'restarted' if __edge_bgp_written is changed else 'started' }}"
  throttle: 1
