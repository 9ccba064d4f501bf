---
# The unit checks the configuration and saves the servers' states before the new process takes over the sockets.
- name: Reload the host proxy
  ansible.builtin.systemd_service:
    name: host-proxy
    state: reloaded
  throttle: 1
  when: not ansible_check_mode
