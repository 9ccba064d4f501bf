---
- name: Choose the host with the newest data from before the upgrade
  ansible.builtin.set_fact:
    __patroni_is_source: >-
      {{ inventory_hostname == (__patroni_all_found | dict2items | max(attribute='value.earlier')).key }}

- name: Stop PostgreSQL
  ansible.builtin.systemd_service:
    name: patroni
    state: stopped
