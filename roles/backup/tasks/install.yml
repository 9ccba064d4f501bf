---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Install pgBackRest and rclone
  freehold.platform.packages:
    names: "{{ __backup_packages + (['python3-redis', 'valkey-tools'] if __backup_valkeys else []) }}"
