---
- name: Check that the inventory has no removed names
  freehold.platform.preflight:
    rules:
      - that: __removed_names | length == 0
        msg: "{{ __removed_names | join('\n') }}"
  vars:
    __removed_names: "{{ groups | freehold.platform.removed_names(query('ansible.builtin.varnames', '^[^_]')) }}"
