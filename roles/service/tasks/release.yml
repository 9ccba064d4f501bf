---
# A release of another service can have ended since prepare.yml. Its files must not get the previous image.
- name: Read from etcd what each service runs now
  freehold.platform.service_images:
    services: "{{ __service_here }}"
    record: "{{ __service_record }}"
  register: __service_recorded

- name: Write the units, settings and secrets
  ansible.builtin.import_tasks: files.yml

- name: Start the agent for releases
  freehold.platform.units:
    names: [freehold-releases]
  register: __service_kept
  when: not ansible_check_mode

- name: Restart agents that have changed
  ansible.builtin.meta: flush_handlers

# The program goes on if this run is interrupted.
- name: Replace the replicas, see that they keep running, and record the image
  ansible.builtin.command:
    argv: ["{{ __service_agent_dir }}/releases.py", lead, "{{ __service_releases_config }}"]
    stdin: "{{ __service_wish | to_json }}"
  vars:
    __service_wish:
      by: "{{ __service_by }}"
      stages: ["{{ dict(__service_deployed | product([__service_deployed_image])) }}"]
      prepared: true
      declared: >-
        {{ __service_all | selectattr('name', 'in', __service_deployed)
           | selectattr('image', 'eq', image | default(none)) | items2dict('name', 'image') }}
      hosts: "{{ ansible_play_hosts_all if ansible_limit | default('all') != 'all' else [] }}"
      canary: "{{ canary | default(false) | bool }}"
      # They also apply if they are given with -e, or have changed since the last converge.
      canary_percents: "{{ hostvars[groups.edge[0]].haproxy_canary_percents | default([]) }}"
      canary_seconds: "{{ hostvars[groups.edge[0]].haproxy_canary_seconds | default(0) | int }}"
  register: __service_released
  changed_when: __service_released.stdout is search('"done", "text". "changed"')
  failed_when: __service_released.rc != 0 and '"failed"' not in __service_released.stdout
  run_once: true  # noqa: run-once[task]

- name: Report why the image was not deployed
  ansible.builtin.fail:
    msg: "{{ image }} was not deployed: {{ (__service_released.stdout_lines | last | from_json).text }}"
  when: __service_released.rc | default(0) != 0
  run_once: true  # noqa: run-once[task]
