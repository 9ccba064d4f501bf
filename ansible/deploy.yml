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
# hosts, or is slower, it returns to the previous image and the deploy ends (docs/reference/services.md).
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
          - that: not canary | default(false) | bool or __deploy_webs | selectattr('singleton') | length == 0
            msg: >-
              canary compares hosts, but a singleton runs on only one (service is `{{ service | default('') }}`). Leave
              canary out.
          - that: not canary | default(false) | bool or __deploy_hosts | length > 1
            msg: >-
              canary needs at least two hosts, because it compares them. The service is deployed only to
              {{ __deploy_hosts | join(', ') }}. Leave canary out.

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

    - name: Find the canary host
      ansible.builtin.group_by:
        key: deploy_canary
      when: canary | default(false) | bool and inventory_hostname == __deploy_hosts | first

    # The canary host can be one of them.
    - name: Find the edge hosts that send it requests
      ansible.builtin.group_by:
        key: deploy_canary_edges
      when: canary | default(false) | bool and inventory_hostname in groups['edge']

    - name: Remember the services that the canary host tries
      ansible.builtin.set_fact:
        __deploy_tried: "{{ __deploy_webs | map(attribute='name') }}"
      when: canary | default(false) | bool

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

- name: Take the canary host out of the load balancers
  hosts: deploy_canary_edges
  <<: *play
  tasks:
    - name: Send all requests to the other hosts
      ansible.builtin.include_role:
        name: haproxy
        tasks_from: canary.yml
      vars:
        __haproxy_canary_of: "{{ __deploy_tried }}"
        __haproxy_canary_host: "{{ groups['deploy_canary'] | first }}"
        __haproxy_canary_shares: [0]

- name: Deploy the image to the canary host
  hosts: deploy_canary
  <<: *play
  tasks:
    - name: Deploy to this host
      vars:
        __service_deployed: "{{ __deploy_tried }}"
      block:
        - name: Replace the image
          ansible.builtin.include_role:
            name: service
            tasks_from: deploy.yml
          vars:
            __service_images: >-
              {{ __service_recorded.images | combine(dict(__service_deployed | product([__deploy_image]))) }}
      rescue:
        - name: Remember why the image does not run
          ansible.builtin.set_fact:
            __deploy_refused: "{{ ansible_failed_result.msg | default(ansible_failed_result) }}"

- name: Send the canary host a growing share of the requests
  hosts: deploy_canary_edges
  <<: *play
  tasks:
    - name: Compare the canary host with the others
      when: not ansible_check_mode and hostvars[__haproxy_canary_host].__deploy_refused is undefined
      vars:
        __haproxy_canary_of: "{{ __deploy_tried }}"
        __haproxy_canary_host: "{{ groups['deploy_canary'] | first }}"
      block:
        - name: Send each share and compare the results
          ansible.builtin.include_role:
            name: haproxy
            tasks_from: canary.yml
      rescue:
        - name: Remember why the comparison failed
          ansible.builtin.set_fact:
            __deploy_refused: "{{ ansible_failed_result.msg | default(ansible_failed_result) }}"

- name: Evaluate the canary host
  hosts: deploy_canary
  <<: *play
  vars:
    __deploy_edges: "{{ groups['deploy_canary_edges'] | map('extract', hostvars) }}"
    __deploy_shares: "{{ __deploy_edges | map(attribute='__haproxy_canary') | map(attribute='results') | flatten }}"
    __deploy_requests: "{{ __deploy_shares | map(attribute='host.requests', default=0) | sum }}"
    __deploy_reasons: >-
      {{ ([__deploy_refused] if __deploy_refused is defined else [])
         + __deploy_edges | selectattr('__deploy_refused', 'defined') | map(attribute='__deploy_refused')
         + __deploy_shares | map(attribute='reason', default='') | select }}
  tasks:
    - name: Collect the results of all edge hosts
      ansible.builtin.set_fact:
        __deploy_verdict: >-
          {{ __deploy_reasons | join('; ') if __deploy_reasons
             else 'it got ' ~ __deploy_requests ~ ' requests, but a comparison needs 100: give it more time '
               ~ '(haproxy_canary_seconds) or larger shares (haproxy_canary_percents), or deploy without canary'
               if __deploy_requests | int < 100 else '' }}
      when: not ansible_check_mode

    - name: Return to the previous image
      ansible.builtin.include_role:
        name: service
        tasks_from: deploy.yml
      vars:
        __service_deployed: "{{ __deploy_tried }}"
      when: __deploy_verdict | default('') | length > 0

- name: Send all hosts equal shares of the requests
  hosts: deploy_canary_edges
  <<: *play
  vars:
    __deploy_host: "{{ groups['deploy_canary'] | first }}"
    __deploy_reason: "{{ hostvars[__deploy_host].__deploy_verdict | default('') }}"
  tasks:
    - name: Reset the shares
      ansible.builtin.include_role:
        name: haproxy
        tasks_from: equal.yml

    - name: Report why the image was not deployed
      ansible.builtin.fail:
        msg: >-
          {{ image }} was not deployed. On the canary host {{ __deploy_host }}, {{ __deploy_reason }}. That host runs
          the previous image again; the other hosts and the record have not changed.
      when: __deploy_reason | length > 0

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
        __service_images: >-
          {{ __service_recorded.images
             | combine(dict(__deploy_tried | product([__deploy_image])) if 'deploy_canary' in group_names else {}) }}
