---
# Once for all hosts, because a tag can move at any time. When a service has run, the record has its digest.
- name: Bring the first images of new services to the registries
  run_once: true  # noqa: run-once[task]
  block:
    - name: Find the digests of the images
      freehold.platform.image_digests:
        services: "{{ __service_unresolved | map('freehold.platform.without_contents') | list }}"
        machines: >-
          {{ groups['app'] | map('extract', hostvars, ['ansible_facts', 'architecture']) | map('default', '') }}
        registry: "{{ __service_registries | first }}"
      register: __service_first

    - name: Push them to each registry
      ansible.builtin.include_role:
        name: registry
        tasks_from: push.yml
        apply: {run_once: true}
      vars:
        __registry_images: "{{ __service_first.sources }}"
        __registry_hosts: "{{ __service_registries }}"
