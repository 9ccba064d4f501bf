---
- name: Start and enable the registry
  freehold.platform.units:
    names: [docker-registry]

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers

# With --check, the units of a new host do not exist yet.
- name: Start and enable the timer that copies missing images and removes old ones
  freehold.platform.units:
    names: [freehold-images.timer]
  when: not (ansible_check_mode and __registry_agent_written is changed)

- name: Copy the recorded images that this registry lacks from the others
  ansible.builtin.command:
    argv: [python3, -I, "{{ __registry_agent }}", "{{ __registry_agent_config }}", fill]
  register: __registry_filled
  changed_when: __registry_filled.stdout_lines | select('match', 'Copied ') | length > 0

- name: Push the images that the registries lack
  ansible.builtin.import_tasks: push.yml
