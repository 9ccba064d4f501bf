---
# The exporter reads its certificate at every connection, so a new one needs no restart.
- name: Create the certificate for the node exporter
  freehold.platform.certificate:
    name: node_exporter
    group: prometheus
  tags: [certificates]

- name: Configure the node exporter
  freehold.platform.config_files:
    files: "{{ __node_exporter_programs + __node_exporter_files }}"
  register: __node_exporter_written
  notify: Restart the node exporter
