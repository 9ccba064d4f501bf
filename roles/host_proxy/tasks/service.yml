---
- name: Stop the HAProxy service that Debian's package starts  # noqa: command-instead-of-module
  ansible.builtin.command:
    cmd: systemctl disable --now haproxy
    removes: /etc/systemd/system/multi-user.target.wants/haproxy.service
  when: "'edge' not in group_names"

# With --check, a new host has no unit to start yet.
- name: Start and enable the host proxy
  freehold.platform.units:
    names: [host-proxy]
  when: not (ansible_check_mode and __host_proxy_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
