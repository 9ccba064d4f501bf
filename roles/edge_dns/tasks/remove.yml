---
- name: Stop and disable the name server
  ansible.builtin.systemd_service:
    name: edge-dns
    state: stopped
    enabled: false

- name: Delete the zone and its key
  freehold.platform.config_files:
    absent: ["{{ __edge_dns_dir }}", "{{ __edge_dns_fact }}"]
