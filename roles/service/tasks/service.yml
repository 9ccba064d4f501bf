---
- name: Start new services in their order, each on one host
  ansible.builtin.include_tasks: wave.yml
  loop: "{{ __service_waves }}"
  loop_control: {loop_var: __service_wave}
  vars:
    __service_step: first
    __service_wave_images: "{{ __service_images }}"

# A later play replaces replicas that run with outdated files, one host at a time.
- name: Start missing replicas
  freehold.platform.service_replicas:
    state: running
    services: "{{ __service_here | rejectattr('name', 'in', __service_unprepared) }}"
    tolerant: "{{ __service_is_tolerant | default(false) }}"
    images: "{{ __service_images }}"
    unrecorded: "{{ __service_recorded.unrecorded | difference(__service_waves | flatten) | sort }}"
    declared: "{{ __service_undeclared | rejectattr('name', 'in', __service_broken) | items2dict('name', 'image') }}"
    deploying: "{{ service_deploying }}"
    platform: "{{ __service_platform }}"
  # Every host may run `pre_deploy` here, and the migrations of many frameworks take no lock.
  throttle: "{{ 1 if topology_needs.databases else 0 }}"
  register: __service_replicas
  changed_when: __service_replicas is changed or __service_replicas.broken | default({}) | length > 0
  notify: [Schedule the replacement of outdated replicas, Go on without the services that have failed]

# With --check, a new host has no unit to start yet.
- name: Start and enable the agents, which follow the record and run singletons
  freehold.platform.units:
    names: >-
      {{ ['freehold-replicas', 'freehold-releases'] + (['freehold-singletons'] if __service_singletons else []) }}
  register: __service_kept
  when: not (ansible_check_mode and __service_written is changed)
