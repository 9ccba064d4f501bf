---
- name: Check the variables before anything changes
  freehold.platform.preflight:
    rules: "{{ __backup_rules }}"
