---
- name: Replace the replicas that run with outdated files, each after its last request
  freehold.platform.service_replicas:
    state: rolled
    services: >-
      {{ __service_here | selectattr('name', 'in', __service_replicas.stale)
         | rejectattr('name', 'in', __service_broken) }}
    tolerant: true
    images: "{{ __service_images }}"
    platform: "{{ __service_platform }}"
  register: __service_rolled

- name: Go on without the services that have failed
  ansible.builtin.include_tasks: broken.yml
  vars: {__service_result: "{{ __service_rolled }}"}
  when: __service_rolled.broken | default({}) | length > 0
