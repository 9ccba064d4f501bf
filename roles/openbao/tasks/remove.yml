---
- name: Look for the unit of OpenBao
  ansible.builtin.stat:
    path: "{{ __openbao_unit }}"
  register: __openbao_left

- name: Stop and disable OpenBao
  ansible.builtin.systemd_service:
    name: openbao
    state: stopped
    enabled: false
  when: __openbao_left.stat.exists

# The fingerprints stay, because encrypted data may stay too.
- name: Remove the keys from the host
  freehold.platform.config_files:
    absent: ["{{ __openbao_config }}", "{{ __openbao_unit }}"]
