---
- name: Restart the registry
  ansible.builtin.systemd_service:
    name: docker-registry
    state: restarted
  listen: Apply the registry's files
  when: __registry_written.changed_files | intersect(__registry_server_files | map(attribute='dest')) | length > 0

# A new host needs them before the app hosts pull. Later, the timer does this.
- name: Copy the recorded images that this registry lacks from the others
  ansible.builtin.command:
    argv: [python3, -I, "{{ __registry_agent }}", "{{ __registry_agent_config }}", fill]
  listen: Apply the registry's files
  register: __registry_filled
  changed_when: __registry_filled.stdout_lines | select('match', 'Copied ') | length > 0
