---
- name: Restart freehold-replicas
  ansible.builtin.systemd_service:
    name: freehold-replicas
    state: restarted
  when:
    - __service_written.changed_files | intersect(__service_agent_files | map(attribute='dest')) | length > 0
    - not ansible_check_mode and (__service_kept | default({})) is not changed

- name: Schedule the replacement of outdated replicas
  ansible.builtin.group_by:
    key: roll_service
  when: __service_replicas.stale | length > 0
