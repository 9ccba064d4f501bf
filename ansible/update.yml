---
# Installs pending packages one host at a time, and restarts or reboots each host that needs it. Other hosts take over
# its work first, and it must be back in all clusters before the next one starts. The run stops at the first failure.
# Run it again to continue. With --check, it only shows what it would do. Options (docs/operate/hosts.md):
# - `security=true`: only security updates
# - `request=restart` or `request=reboot`: do that on every host, even if no update needs it
# - `install=false`: no packages, only restarts
# - `until`: start no further host after this time, in seconds since 1970
# - `downtime=true`: also stop a host whose work no other host can take over
# - `drain=HOST`: install nothing, but drain this host and leave its services stopped. Other runs are then refused,
#   until one with an empty name brings the host back.
- name: Wait for other operators
  import_playbook: turn.yml

- name: Find out what waits
  hosts: all
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
    any_errors_fatal: true
    gather_facts: false
  roles:
    - role: topology
  tasks:
    - name: Check the arguments before anything changes
      freehold.platform.preflight:
        rules:
          - that: request | default('') in ['', 'restart', 'reboot']
            msg: "request must be restart or reboot (it is `{{ request | default('') }}`)."
          - that: drain | default('') in groups['all'] + ['']
            msg: >-
              The host to drain must be one of {{ groups['all'] | sort | join(', ') }} (it is `{{ drain | default }}`).
          - that: groups['all'] | difference(ansible_play_hosts_all) | length == 0
            msg: An update must check all hosts. Leave --limit out.
          - that: downtime | default(false) | bool or ansible_check_mode or drain | default(none) == ''
              or __update_single | length == 0
            msg: >-
              Users cannot work during this update, because these groups have only one host:
              {{ __update_single | join(', ') }}. To accept that, allow downtime.
      run_once: true  # noqa: run-once[task]
      vars:
        __update_single: >-
          {{ groups | dict2items | selectattr('key', 'in', ['edge', 'etcd', 'postgres', 'valkey', 'rabbitmq'])
             | selectattr('value') | rejectattr('value.1', 'defined') | map(attribute='key') | sort }}

    - name: Compute the variables that all roles share
      ansible.builtin.include_role:
        name: topology
        tasks_from: shared
        apply: {run_once: true}

    - name: Find the stores that need not run
      ansible.builtin.import_role: {name: topology, tasks_from: idle_stores}

    - name: Look for updates
      freehold.platform.host_update:
        state: looked
        request: "{{ request | default('') }}"
        install: "{{ install | default(true) if drain is undefined else false }}"
      register: __update_found

    # Its operator may still work on it.
    - name: Check that this host is not drained
      freehold.platform.preflight:
        rules:
          - that: not __update_found.drained or drain | default(none) in ['', inventory_hostname]
            msg: "{{ inventory_hostname }} is drained. When your work on it is done, run `freehold resume`."

    - name: Decide what to do on this host
      ansible.builtin.set_fact:
        __update_plan: >-
          {{ (dict(groups['all'] | zip(groups['all'] | map('extract', hostvars, '__update_found')))
              | freehold.platform.update_plan(groups['postgres'], security | default(false) | bool)
             )[inventory_hostname] | combine({'due': inventory_hostname == drain} if drain is defined else {}) }}
        __update_has_proxy: "{{ group_names | intersect(topology_components.groups.host_proxy) | length > 0 }}"

    - name: Find the hosts that are not back from an earlier update
      ansible.builtin.group_by:
        key: update_unfinished
      changed_when: false
      when: __update_plan.unfinished and not ansible_check_mode

    - name: Find the hosts to update
      ansible.builtin.group_by:
        key: update_due
      changed_when: false
      when: __update_plan.due and not ansible_check_mode

    - name: Show what waits
      ansible.builtin.debug:
        msg: "{{ __update_plan }}"

- name: Complete an interrupted update
  hosts: update_unfinished
  <<: *play
  tasks:
    - name: Bring the host back
      ansible.builtin.import_tasks: tasks/resume.yml
      vars: {__service_is_tolerant: true}

- name: Check all hosts before the first one stops
  hosts: "{{ 'all' if groups['update_due'] | default([]) else 'update_due' }}"
  <<: *play
  roles:
    - role: topology
  tasks:
    - name: Wait until every cluster is healthy
      ansible.builtin.import_tasks: tasks/whole.yml
      vars: {__service_is_tolerant: true}

    - name: Look for the virtual IP
      ansible.builtin.command: ip -4 address show to {{ topology_vip }}
      changed_when: false
      register: __update_vip
      when: topology_vip | length > 0 and 'edge' in group_names

    - name: Put the leaders last
      ansible.builtin.group_by:
        key: >-
          update_{{ 'primary' if __patroni_whole.primary | default(false)
                    else 'vip' if __update_vip.stdout | default('') else 'first' }}
      changed_when: false
      when: __update_plan.due

- name: Update one host at a time
  hosts: [update_first, update_vip, update_primary]
  <<: *play
  serial: 1
  roles:
    - role: topology
  tasks:
    - name: Leave this host for the next run if the time is up
      ansible.builtin.meta: end_host
      when: until | default(0) | float > 0 and now().timestamp() > until | float

    - name: Check again that every cluster of this host is healthy
      ansible.builtin.import_tasks: tasks/whole.yml

    - name: Move the singletons to other hosts
      ansible.builtin.include_role: {name: service, tasks_from: leave}
      when: topology_services | selectattr('singleton') | selectattr('hosts', 'in', group_names) | length > 0

    - name: Check that no service depends on this host alone
      ansible.builtin.include_role: {name: haproxy, tasks_from: spare}
      when: not downtime | default(false) | bool

    - name: Check that encryption does not depend on this host alone
      ansible.builtin.include_role: {name: openbao, tasks_from: spare}
      when:
        - not downtime | default(false) | bool
        - "'identity' in group_names and topology_needs.used_by.encryption | length > 0"

    - name: Download the packages
      freehold.platform.host_update:
        state: prepared
        drain: "{{ drain is defined }}"
        packages: "{{ __update_plan.packages }}"
        units: "{{ topology_components.stop_order }}"

    - name: Update the host
      block:
        - name: Keep alerts about this host from waking somebody
          ansible.builtin.include_role: {name: alertmanager, tasks_from: silence}
          vars: {__alertmanager_silence_seconds: 1200}

        - name: Give its work to the other hosts
          ansible.builtin.import_tasks: tasks/drain.yml

        - name: Stop the platform's services and install the packages
          freehold.platform.host_update:
            state: installed
            packages: "{{ __update_plan.packages }}"
            units: "{{ topology_components.stop_order }}"
          register: __update_installed

        - name: Reboot
          ansible.builtin.reboot:
            reboot_timeout: 900
            # A container has the boot ID of its machine.
            boot_time_command: cat /proc/sys/kernel/random/boot_id; cut -d ' ' -f 22 /proc/1/stat
          when: __update_installed.reasons | length > 0 and drain is undefined
      rescue:
        - name: Bring the host back after the failure
          ansible.builtin.import_tasks: tasks/resume.yml

        - name: Stop the update
          ansible.builtin.fail:
            msg: The update of {{ inventory_hostname }} failed, and it is back in service. The next hosts wait.

    - name: Leave a drained host to its operator
      ansible.builtin.meta: end_host
      when: drain is defined

    - name: Bring the host back
      ansible.builtin.import_tasks: tasks/resume.yml

    - name: Let alerts end, and allow new ones
      ansible.builtin.include_role: {name: alertmanager, tasks_from: silence}
      vars: {__alertmanager_silence_seconds: 90}

- name: Report broken services
  import_playbook: broken_services.yml
