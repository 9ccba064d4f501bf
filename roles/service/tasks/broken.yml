---
- name: Remember the services that have failed on this host
  ansible.builtin.set_fact:
    __service_failed: "{{ __service_result.broken | combine(__service_failed | default({})) }}"
    __service_refused: "{{ __service_refused | default([]) + __service_result.unprepared }}"

- name: Report them at the end of the run
  ansible.builtin.group_by:
    key: broken_services
  changed_when: false
