---
# All hosts finish this task before the next wave begins.
- name: Start {{ __service_wave | join(', ') }}
  freehold.platform.service_replicas:
    state: "{{ __service_step }}"
    services: "{{ __service_own }}"
    tolerant: "{{ __service_is_tolerant | default(false) }}"
    images: "{{ __service_wave_images }}"
    unrecorded: "{{ __service_wave | intersect(__service_new) | sort }}"
    declared: "{{ __service_own | selectattr('name', 'in', __service_new) | items2dict('name', 'image') }}"
    platform: "{{ __service_platform }}"
  vars:
    __service_own: >-
      {{ __service_led | selectattr('name', 'in', __service_wave) | rejectattr('name', 'in', __service_unprepared) }}
  register: __service_waved
  when: __service_own | length > 0

- name: Go on without the services that have failed
  ansible.builtin.include_tasks: broken.yml
  vars: {__service_result: "{{ __service_waved }}"}
  when: __service_waved.broken | default({}) | length > 0
