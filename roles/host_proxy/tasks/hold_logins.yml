---
# First, so that no login waits for a host that does not answer.
- name: Find the Keycloak servers that work
  freehold.platform.held_logins:
    state: looked
    socket: "{{ __host_proxy_socket }}"
    port: "{{ __host_proxy_identity.port }}"
  delegate_to: "{{ item }}"
  loop: "{{ groups['identity'] | default([]) }}"
  ignore_unreachable: true
  register: __host_proxy_keycloaks

- name: Let new logins wait
  freehold.platform.held_logins:
    state: users
    socket: "{{ __host_proxy_socket }}"
    port: "{{ __host_proxy_identity.port }}"
  delegate_to: "{{ item }}"
  loop: "{{ __host_proxy_holding }}"

# Services have shorter timeouts than browsers.
- name: Give services time to complete the logins that are under way
  ansible.builtin.wait_for:
    timeout: 1

- name: Let all requests to Keycloak wait
  freehold.platform.held_logins:
    state: all
    socket: "{{ __host_proxy_socket }}"
    port: "{{ __host_proxy_identity.port }}"
  delegate_to: "{{ item }}"
  loop: "{{ __host_proxy_holding }}"
