---
- name: Create the certificate for Grafana
  freehold.platform.certificate:
    name: grafana
    group: grafana
    names: ["{{ topology_grafana_name }}"]
    reload: [systemctl, try-restart, grafana]
  notify: Restart Grafana
  register: __grafana_certificate
  tags: [certificates]

- name: Configure Grafana
  freehold.platform.config_files:
    files: "{{ __grafana_files }}"
    purge: ["{{ __grafana_dashboards }}"]
  register: __grafana_written
  notify: Restart Grafana
