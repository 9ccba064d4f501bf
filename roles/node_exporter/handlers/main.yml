---
- name: Restart the node exporter
  ansible.builtin.systemd_service:
    name: prometheus-node-exporter
    state: restarted
  when:
    - not ansible_check_mode
    - __node_exporter_written.changed_files | difference(__node_exporter_programs | map(attribute='dest')) | length > 0
