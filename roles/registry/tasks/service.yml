---
# With --check, the timer of a new host does not exist yet.
- name: Start and enable the registry, and the timer that copies missing images and removes old ones
  freehold.platform.units:
    names: >-
      {{ ['docker-registry']
         + ([] if ansible_check_mode and __registry_written is changed else ['freehold-images.timer']) }}

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers

- name: Push the images that the registries lack
  ansible.builtin.import_tasks: push.yml
