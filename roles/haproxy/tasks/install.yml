---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
# The weight applies at once, the nice value when HAProxy next starts.
- name: Give HAProxy priority, keep it running, and keep the state of its servers in a reload
  freehold.platform.config_files:
    files:
      - {src: priority.conf.j2, dest: /etc/systemd/system/haproxy.service.d/priority.conf}
      - {src: restart.conf.j2, dest: /etc/systemd/system/haproxy.service.d/restart.conf}
      - {agent: host.server_state, dest: "{{ __haproxy_save_state }}", mode: "0755"}
      - {src: state.conf.j2, dest: /etc/systemd/system/haproxy.service.d/state.conf}

- name: Install HAProxy
  freehold.platform.packages:
    names: "{{ __haproxy_packages + (__haproxy_dns_packages if __haproxy_dns_provider else []) }}"
  register: __haproxy_installed
