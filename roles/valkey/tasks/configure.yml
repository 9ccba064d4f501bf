---
- name: Create the certificate for Valkey
  freehold.platform.certificate:
    name: valkey
    group: valkey
    names: ["valkey.{{ topology_domain }}"]
    reload: >-
      {{ [__valkey_load_command, __valkey_password_file, __valkey_address]
         + __valkey_instances | map(attribute='name') | list }}
  tags: [certificates]
  register: __valkey_certified
  notify: Apply the settings of Valkey

- name: Configure Valkey
  freehold.platform.config_files:
    directories: "{{ __valkey_directories + __valkey_own_directories }}"
    files: "{{ __valkey_files + __valkey_instance_files + __valkey_own_files }}"
    purge: ["{{ __valkey_own_settings }}"]
  register: __valkey_written
  notify: Apply the settings of Valkey

- name: Configure the Valkey exporter
  freehold.platform.config_files:
    files:
      - {src: exporter.j2, dest: /etc/default/prometheus-redis-exporter, mode: "0600", secret: true}
      - {src: exporter.conf.j2, dest: /etc/systemd/system/prometheus-redis-exporter.service.d/freehold.conf}
  notify: Restart the Valkey exporter
