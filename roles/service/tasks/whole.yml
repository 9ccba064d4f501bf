---
- name: Read from etcd what each service runs
  freehold.platform.service_images:
    services: "{{ __service_here }}"
    record: "{{ __service_record }}"
  register: __service_recorded

- name: Wait until the replicas are ready
  freehold.platform.service_replicas:
    state: ready
    services: "{{ __service_here }}"
    images: "{{ __service_images }}"
    platform: "{{ __service_platform }}"
