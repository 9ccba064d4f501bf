---
- name: Configure VictoriaLogs
  freehold.platform.config_files:
    files: "{{ __victorialogs_files }}"
  register: __victorialogs_written
  notify: Restart VictoriaLogs
