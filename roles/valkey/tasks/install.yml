---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Keep the package's own single instance from starting, and the exporter until Valkey is configured
  freehold.platform.config_files:
    files:
      - {link: /dev/null, dest: /etc/systemd/system/valkey-server.service}
      - {src: exporter-condition.conf.j2, dest: /etc/systemd/system/prometheus-redis-exporter.service.d/condition.conf}

- name: Install Valkey
  freehold.platform.packages:
    names: "{{ __valkey_packages }}"
  register: __valkey_installed
