---
- name: Stop and disable BIRD
  ansible.builtin.systemd_service:
    name: edge-bgp
    state: stopped
    enabled: false

- name: Give the address up
  ansible.builtin.command: ip address flush dev lo label lo:bgp
  changed_when: true

- name: Delete its configuration and its metrics
  freehold.platform.config_files:
    absent: ["{{ __edge_bgp_config }}", "{{ __edge_bgp_metrics }}", "{{ __edge_bgp_fact }}"]
