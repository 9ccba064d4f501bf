---
- name: Stop and disable the WAF
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    enabled: false
  loop: [waf.service, waf-audit.socket]

- name: Record that this host has no WAF
  freehold.platform.config_files:
    absent: ["{{ __waf_fact }}"]
