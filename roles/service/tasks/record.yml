---
- name: Record the deployed image in etcd
  freehold.platform.service_images:
    state: written
    services: >-
      {{ __service_deployed | map('community.general.dict_kv', 'name')
         | map('combine', {'image': __service_deployed_image}) }}
    declared: >-
      {{ __service_all | selectattr('name', 'in', __service_deployed) | selectattr('image', 'eq', image | default(none))
         | items2dict('name', 'image') }}
    record: "{{ __service_record }}"
    by: "{{ __service_by }}"
  run_once: true  # noqa: run-once[task]
