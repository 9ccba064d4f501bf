---
- name: Configure the backups
  freehold.platform.config_files:
    directories:
      - {path: "{{ __backup_dir }}", group: postgres, mode: "0750"}
      - {path: "{{ __backup_state }}", mode: "0700"}
    files: >-
      {{ __backup_files + __backup_places.files
         + (__backup_place_files + __backup_database_files if __backup_has_database else []) }}
    purge: ["{{ __backup_dir }}"]
