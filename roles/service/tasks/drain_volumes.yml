---
- name: Keep scaled services from starting again after their last backup
  ansible.builtin.systemd_service:
    name: freehold-replicas
    state: stopped

# The operator may replace the host, which then starts with this backup.
- name: Stop the services with volumes, and back the volumes up
  ansible.builtin.command: "{{ __service_agent_dir }}/volumes.py back-up stop"
  register: __service_backed_up
  changed_when: __service_backed_up.stdout | length > 0
