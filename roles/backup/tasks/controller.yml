---
# This is a backup, not a change of the host. The next backup takes it to both places.
- name: Leave an encrypted copy of the controller's state on the host
  freehold.platform.config_files:
    files:
      - content: >-
          {{ lookup('freehold.platform.controller_state', inventory_dir, topology_state_dir, backup_passphrase) }}
        dest: "{{ __backup_state }}/controller"
        mode: "0600"
        secret: true
  changed_when: false
  when: __backup_has_database
