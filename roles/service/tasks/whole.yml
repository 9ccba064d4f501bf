---
- name: Read from etcd what each service runs
  freehold.platform.service_images:
    services: "{{ __service_here }}"
    record: "{{ __service_record }}"
  register: __service_recorded

# Before the first host stops, a service may be broken. One that breaks later ends the update.
- name: Wait until the replicas are ready
  freehold.platform.service_replicas:
    state: ready
    services: "{{ __service_here | rejectattr('name', 'in', __service_broken) }}"
    tolerant: "{{ __service_is_tolerant | default(false) }}"
    images: "{{ __service_images }}"
    platform: "{{ __service_platform }}"
  register: __service_awaited

- name: Go on without the services that have failed
  ansible.builtin.include_tasks: broken.yml
  vars: {__service_result: "{{ __service_awaited }}"}
  when: __service_awaited.broken | default({}) | length > 0
