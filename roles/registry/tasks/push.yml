---
# Runs on the controller, and logs in to the hosts by itself.
- name: Push the images that the registries lack
  freehold.platform.registry_images:
    hosts: "{{ __registry_hosts }}"
    images: "{{ __registry_images }}"
    timeout: "{{ registry_push_seconds }}"
  run_once: true  # noqa: run-once[task]
