---
# meta/argument_specs.yml checks the types of the variables. These rules check the rest.
- name: Check the variables before anything changes
  freehold.platform.preflight:
    rules: "{{ __edge_bgp_rules }}"
