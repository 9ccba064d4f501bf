---
# Golden images are built with this file alone, so it must not need other hosts or secrets. The package's own
# configuration would copy the journal into files. So syslog-ng starts only when the host has a certificate.
- name: Keep syslog-ng from starting until it is configured
  freehold.platform.config_files:
    files:
      - {src: unit.conf.j2, dest: /etc/systemd/system/syslog-ng.service.d/10-freehold.conf}
  notify: Restart syslog-ng
  when: topology_logs_hosts | length > 0

- name: Install syslog-ng
  freehold.platform.packages:
    names: "{{ __syslog_ng_packages }}"
  when: topology_logs_hosts | length > 0

- name: Create the user syslog-ng
  ansible.builtin.user:
    name: syslog-ng
    system: true
    home: "{{ __syslog_ng_data }}"
    create_home: false
    shell: /usr/sbin/nologin
  when: topology_logs_hosts | length > 0
