---
# With --check, a new host has no service to start yet.
# Its unit also starts host-figures, host-certificates and host-updates, which write metrics for it.
- name: Start and enable the node exporter
  freehold.platform.units:
    names: [prometheus-node-exporter]
  when: not (ansible_check_mode and __node_exporter_written is changed)

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers
