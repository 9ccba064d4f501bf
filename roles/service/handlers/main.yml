---
- name: Restart freehold-singletons
  ansible.builtin.systemd_service:
    name: freehold-singletons
    state: restarted
  listen: Restart the agents
  when:
    - __service_written.changed_files | intersect(__service_singletons_files[:2] | map(attribute='dest')) | length > 0
    - __service_singletons | length > 0 and not ansible_check_mode
    - "'freehold-singletons' not in (__service_kept | default({})).enabled | default([])"

- name: Restart freehold-replicas
  ansible.builtin.systemd_service:
    name: freehold-replicas
    state: restarted
  listen: Restart the agents
  when:
    - __service_written.changed_files | intersect(__service_agent_files | map(attribute='dest')) | length > 0
    - not ansible_check_mode and 'freehold-replicas' not in (__service_kept | default({})).started | default([])

- name: Restart freehold-releases
  ansible.builtin.systemd_service:
    name: freehold-releases
    state: restarted
  listen: Restart the agents
  when:
    - __service_written.changed_files | intersect(__service_releases_files[:2] | map(attribute='dest')) | length > 0
    - not ansible_check_mode and 'freehold-releases' not in (__service_kept | default({})).started | default([])

- name: Schedule the replacement of outdated replicas
  ansible.builtin.group_by:
    key: roll_service
  when: __service_replicas.stale | length > 0

- name: Go on without the services that have failed
  ansible.builtin.include_tasks: broken.yml
  vars: {__service_result: "{{ __service_replicas }}"}
  when: __service_replicas.broken | default({}) | length > 0

# After a reload, systemd gives the kernel a slice's new limit only when a unit starts in it, or any property is set.
- name: Apply the shared memory limit
  ansible.builtin.command: systemctl set-property --runtime system-svc_shared.slice MemorySwapMax=0
  changed_when: true
  when: __service_written.changed_files | intersect(__service_slice | map(attribute='dest')) | length > 0
