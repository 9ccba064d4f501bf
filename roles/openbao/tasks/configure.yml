---
- name: Configure OpenBao
  freehold.platform.config_files:
    files: "{{ __openbao_files }}"
  register: __openbao_written
