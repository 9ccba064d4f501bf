---
# Deploys an image: `ansible-playbook ansible/deploy.yml -e service=hello -e image=hello@sha256:...`
# `service` takes several names, separated by commas, if the services share the image. `-e archive=FILE` pushes an OCI
# archive first. `-e image=REGISTRY/REPOSITORY:TAG` copies the image from there. Otherwise the platform's registries
# must have it. `--limit` deploys to some hosts only; the next run of site.yml deploys to the others.
#
# Migrations (`pre_deploy`) run once. Then the hosts replace their replicas, and no request fails. If a new replica does
# not become ready, or exits within `service_trial_seconds`, all hosts return to the previous image. Otherwise the image
# is recorded. The hosts finish this by themselves if the run is interrupted (docs/decisions/0070-releases.md).
#
# With `-e canary=true` the first host tries the image before the others. The edges send it a small share of the
# requests, then larger ones (haproxy_canary_percents, haproxy_canary_seconds). If it fails more requests than the other
# hosts, or is slower, it returns to the previous image and the deploy ends (docs/deploy/releases.md).
- name: Wait for other operators
  import_playbook: turn.yml
  vars: {__turn_applies: true}

- name: Check the arguments
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    __deploy_named: "{{ topology_services | selectattr('name', 'in', service | default('') | split(',')) }}"
    __deploy_asked: {name: asked, image: "{{ image | default('') }}", archive: "{{ archive | default('') }}"}
    __deploy_webs: "{{ __deploy_named | selectattr('kind', 'eq', 'web') | selectattr('routes') }}"
    __deploy_percents: "{{ hostvars[groups.edge[0]].haproxy_canary_percents | default([1]) }}"
    __deploy_seconds: "{{ hostvars[groups.edge[0]].haproxy_canary_seconds | default(5) }}"
    __deploy_hosts: >-
      {{ __deploy_named | map(attribute='hosts') | unique | map('extract', groups) | flatten | unique
         | intersect(ansible_play_hosts_all) | sort }}
  roles:
    - role: topology
  tasks:
    - name: Check the service and the image before anything changes
      freehold.platform.preflight:
        rules:
          - that: service | default('') | split(',') | difference(topology_services | map(attribute='name'))
              | length == 0
            msg: >-
              service must be one of {{ topology_services | map(attribute='name') | join(', ') }} (it is
              `{{ service | default('') }}`): -e service=NAME.
          - that: __deploy_asked is freehold.platform.with_usable_image
            msg: >-
              image must have the form REGISTRY/REPOSITORY:TAG, REPOSITORY@sha256:DIGEST, or REPOSITORY with an archive
              (it is `{{ image | default('') }}`).
          - that: archive is not defined or archive is file
            msg: "archive must be the path of an OCI archive on this machine (it is `{{ archive | default('') }}`)."
          - that: not canary | default(false) | bool or __deploy_webs | length > 0
            msg: >-
              canary needs a service with `routes`, whose requests the edges can share out (service is
              `{{ service | default('') }}`). Name such a service, or leave canary out.
          - that: not canary | default(false) | bool or not __deploy_webs
              or __deploy_webs | rejectattr('singleton') | length > 0
            msg: >-
              canary compares hosts, but a singleton runs on only one (service is `{{ service | default('') }}`). Leave
              canary out.
          - that: not canary | default(false) | bool or __deploy_hosts | length > 1
            msg: >-
              canary needs at least two hosts, because it compares them. The service is deployed only to
              {{ __deploy_hosts | join(', ') }}. Leave canary out.
          - that: __deploy_percents | length > 0 and __deploy_percents | reject('in', range(1, 100)) | length == 0
            msg: "haproxy_canary_percents must be a list of shares from 1 to 99 (it is {{ __deploy_percents }})."
          - that: __deploy_seconds | int >= 5
            msg: "haproxy_canary_seconds must be at least 5 (it is {{ __deploy_seconds }})."

    - name: Compute the variables that all roles share
      ansible.builtin.import_role:
        name: topology
        tasks_from: shared
      run_once: true  # noqa: run-once[task]

    - name: Find the digest of the image
      when: __deploy_asked is freehold.platform.to_look_up or archive is defined
      block:
        - name: Ask the hosts for their architecture
          ansible.builtin.setup:
            gather_subset: ["!all", "!min", platform]
          when: "'app' in group_names"

        - name: Ask the archive or the registry
          freehold.platform.image_digests:
            services: ["{{ __deploy_asked }}"]
            entries: "{{ __deploy_named }}"
            machines: >-
              {{ groups['app'] | map('extract', hostvars, ['ansible_facts', 'architecture']) | map('default', '') }}
            registry: "{{ (groups['registry'] | intersect(ansible_play_hosts) | sort or groups['registry'])[0] }}"
          register: __deploy_resolved
          run_once: true  # noqa: run-once[task]

    - name: Remember the image and where it comes from
      ansible.builtin.set_fact:
        __deploy_image: "{{ __deploy_resolved.images.asked | default(image) }}"
        __deploy_sources: "{{ __deploy_resolved.sources | default({}) }}"

    - name: Find the service's hosts
      ansible.builtin.group_by:
        key: "{{ 'deploy_targets' if inventory_hostname in __deploy_hosts else 'deploy_others' }}"

- name: Push the image to every registry
  hosts: registry
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Push the image where it is missing
      ansible.builtin.include_role:
        name: registry
        tasks_from: push.yml
        apply: {run_once: true}
      vars:
        __registry_hosts: "{{ ansible_play_hosts }}"
        __registry_images: "{{ __deploy_sources }}"

- name: Prepare the hosts while the previous image answers requests
  hosts: deploy_targets
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
    any_errors_fatal: true
    gather_facts: false
  tasks:
    - name: Pull the image and run the migrations
      ansible.builtin.include_role:
        name: service
        tasks_from: prepare.yml
      vars:
        __service_deployed: "{{ service | split(',') }}"
        __service_pre_deploy_images: >-
          {{ __service_images | combine(dict(__service_deployed | product([__deploy_image]))) }}

- name: Let PgBouncer forget statements from before the migrations
  hosts: postgres
  strategy: freehold.platform.freehold
  force_handlers: true
  become: true
  gather_facts: false
  ignore_unreachable: true
  roles:
    - role: topology
  tasks:
    - name: Reconnect if a service has migrations
      ansible.builtin.include_role:
        name: pgbouncer
        tasks_from: reconnect.yml
      vars:
        __deploy_named: "{{ topology_services | selectattr('name', 'in', service | split(',')) }}"
      when: (__deploy_named | selectattr('pre_deploy') + __deploy_named | selectattr('is_job', 'defined')) | length > 0

- name: Release the image
  hosts: deploy_targets
  <<: *play
  tasks:
    - name: Let the hosts replace their replicas
      ansible.builtin.include_role:
        name: service
        tasks_from: release.yml
      vars:
        __service_deployed: "{{ service | split(',') }}"
        __service_deployed_image: "{{ __deploy_image }}"
