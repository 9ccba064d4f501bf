---
- name: Configure the name server
  freehold.platform.config_files:
    files: "{{ __edge_dns_files }}"
  register: __edge_dns_written
