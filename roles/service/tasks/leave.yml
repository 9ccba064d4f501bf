---
- name: Give this host's singletons to other hosts, and wait until they have stopped here
  ansible.builtin.command:
    argv: >-
      {{ [__service_agent_dir ~ '/singletons.py', 'leave', __service_singletons_config] + __service_broken | list }}
  register: __service_left
  changed_when: __service_left.stdout | length > 0
