---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Give HAProxy priority before its package starts it
  freehold.platform.config_files:
    files:
      - {src: priority.conf.j2, dest: /etc/systemd/system/haproxy.service.d/priority.conf}

- name: Install HAProxy
  freehold.platform.packages:
    names: "{{ __haproxy_packages }}"
  register: __haproxy_installed
