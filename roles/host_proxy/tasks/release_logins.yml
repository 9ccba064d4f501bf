---
- name: Let the waiting logins pass
  freehold.platform.held_logins:
    state: released
    socket: "{{ __host_proxy_socket }}"
    port: "{{ __host_proxy_identity.port }}"
    primary: "{{ __host_proxy_new_primary }}"
  delegate_to: "{{ item }}"
  loop: "{{ __host_proxy_holding }}"
