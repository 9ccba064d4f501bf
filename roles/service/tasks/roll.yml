---
- name: Replace the replicas that run with outdated files, each after its last request
  freehold.platform.service_replicas:
    state: rolled
    services: "{{ __service_here | rejectattr('name', 'in', service_deploying) }}"
    images: "{{ __service_images }}"
    platform: "{{ __service_platform }}"
