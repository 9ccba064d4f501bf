---
- name: Configure the cache
  freehold.platform.config_files:
    directories:
      - {path: "{{ topology_edge_sockets }}/cache", owner: www-data, group: haproxy, mode: "0750"}
    files: "{{ __edge_cache_files }}"
  register: __edge_cache_written
