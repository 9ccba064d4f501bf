---
- name: Take requests again, and wait until logins and dashboards are ready
  freehold.platform.host_traffic:
    state: serving
    socket: "{{ __host_proxy_socket }}"
    awaited: >-
      {{ __host_proxy_host_services | map(attribute='name')
         + (['platform_encryption'] if __host_proxy_encrypts else []) }}
    timeout: 300
