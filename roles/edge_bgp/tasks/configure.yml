---
- name: Configure BIRD, and the program that tells it when to announce the address
  freehold.platform.config_files:
    files: "{{ __edge_bgp_files }}"
  register: __edge_bgp_written
