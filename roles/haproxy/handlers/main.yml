---
# New processes take over the listening sockets. The old ones finish their requests. One host at a time, because a new
# process opens all its connections to the app hosts at once.
- name: Reload HAProxy
  ansible.builtin.systemd_service:
    name: haproxy
    state: reloaded
  throttle: 1
  when: not (ansible_check_mode and __haproxy_installed is changed)

# This takes up to a minute. Until then, and if it fails, HAProxy presents its certificate of the internal CA. After a
# failure the service waits for an hour and counts as started, so it is restarted.
- name: Request the public certificate
  ansible.builtin.systemd_service:
    name: public-certificate
    state: restarted
    no_block: true
  when: haproxy_acme | bool and not ansible_check_mode

- name: Stop the renewal of the public certificate
  ansible.builtin.systemd_service:
    name: public-certificate.timer
    enabled: false
    state: stopped
  when: __haproxy_acme_config in __haproxy_written.changed_files and not (haproxy_acme | bool or ansible_check_mode)
