---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Let Prometheus start only when it is configured, and then keep it running
  freehold.platform.config_files:
    files:
      - {src: service.conf.j2, dest: /etc/systemd/system/prometheus.service.d/freehold.conf}
      - {src: restart.conf.j2, dest: /etc/systemd/system/prometheus.service.d/restart.conf}
      - {src: restart.conf.j2, dest: /etc/systemd/system/prometheus-blackbox-exporter.service.d/restart.conf}

- name: Install Prometheus
  freehold.platform.packages:
    names: "{{ __prometheus_packages }}"
  register: __prometheus_installed
