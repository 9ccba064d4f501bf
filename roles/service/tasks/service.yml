---
# A later play replaces replicas that run with outdated files, one host at a time.
- name: Start missing replicas
  freehold.platform.service_replicas:
    state: running
    services: "{{ __service_here }}"
    images: "{{ __service_images }}"
    unrecorded: "{{ __service_recorded.unrecorded }}"
    declared: >-
      {{ __service_all | selectattr('name', 'in', __service_recorded.undeclared) | items2dict('name', 'image') }}
    deploying: "{{ service_deploying }}"
    platform: "{{ __service_platform }}"
  # Every host may run `pre_deploy` here, and the migrations of many frameworks take no lock.
  throttle: "{{ 1 if topology_needs.databases else 0 }}"
  register: __service_replicas
  notify: Schedule the replacement of outdated replicas

# With --check, a new host has no unit to start yet.
- name: Start and enable freehold-replicas, which keeps the recorded number of replicas
  freehold.platform.units:
    names: [freehold-replicas]
  register: __service_kept
  when: not (ansible_check_mode and __service_written is changed)
