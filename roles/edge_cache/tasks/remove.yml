---
- name: Stop and disable the cache
  ansible.builtin.systemd_service:
    name: edge-cache
    state: stopped
    enabled: false

- name: Delete the cached responses
  freehold.platform.config_files:
    absent: ["{{ __edge_cache_dir }}", "{{ __edge_cache_fact }}"]
