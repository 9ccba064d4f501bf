---
- name: Start and enable the registry
  freehold.platform.units:
    names: [docker-registry]

- name: Run the notified handlers
  ansible.builtin.meta: flush_handlers

- name: Push the images that this registry lacks
  ansible.builtin.import_tasks: push.yml
