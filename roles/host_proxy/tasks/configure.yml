---
- name: Create the certificate for the host proxy
  freehold.platform.certificate:
    name: host_proxy
    group: haproxy
    names: ["registry.{{ topology_domain }}"]
    reload: [systemctl, try-reload-or-restart, host-proxy]
  notify: Reload the host proxy
  tags: [certificates]

- name: Configure the host proxy
  freehold.platform.config_files:
    directories: [{path: /usr/local/lib/freehold}]
    files: "{{ (__host_proxy_trusted_files if __host_proxy_trusted else []) + __host_proxy_files }}"
    absent: "{{ [] if __host_proxy_trusted else [__host_proxy_passwords] }}"
  register: __host_proxy_written
  notify: Reload the host proxy
