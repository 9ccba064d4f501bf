---
# A restart empties the cache. Meanwhile HAProxy sends the requests to the services.
- name: Start the cache with the current configuration
  ansible.builtin.systemd_service:
    name: edge-cache
    enabled: true
    state: "{{ 'restarted' if __edge_cache_written is changed else 'started' }}"
