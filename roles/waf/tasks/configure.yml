---
- name: Configure the WAF
  freehold.platform.config_files:
    directories:
      - {path: "{{ topology_edge_sockets }}/waf", owner: www-data, group: haproxy, mode: "0750"}
    files: "{{ __waf_files }}"
