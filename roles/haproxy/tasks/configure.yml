---
# HAProxy presents it to users, unless haproxy_certificate is set, and to the host proxies as its client certificate.
- name: Create the certificate for HAProxy
  freehold.platform.certificate:
    name: haproxy
    group: haproxy
    names: >-
      {{ ['edge.' ~ topology_domain, 'api.' ~ topology_domain]
         + topology_services | map(attribute='routes') | flatten | map(attribute='host', default='')
           | freehold.platform.users_names(topology_domain) }}
    addresses: "{{ [topology_vip, topology_bgp_address] | select }}"
    reload: [systemctl, try-reload-or-restart, haproxy]
  notify: Reload HAProxy
  tags: [certificates]

- name: Configure HAProxy
  freehold.platform.config_files:
    directories: "{{ __haproxy_acme_dirs if __haproxy_acme else [] }}"
    files: "{{ __haproxy_files }}"
    absent: "{{ __haproxy_absent | default([]) }}"
    purge: [/etc/haproxy/problems]
  register: __haproxy_written
  notify: Reload HAProxy
