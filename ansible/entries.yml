---
# Applies only what is inside the containers of services: variables, secrets, files and commands. `freehold deploy` runs
# it instead of site.yml if nothing else of a Compose project has changed.
- name: Wait for other operators
  import_playbook: turn.yml

- name: Configure the services on the app hosts
  hosts: app
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
    any_errors_fatal: true
    gather_facts: false
  pre_tasks:
    - name: Ask the hosts for their architecture
      ansible.builtin.setup:
        gather_subset: ["!all", "!min", platform]

    - name: Compute the variables that all roles share
      ansible.builtin.import_role:
        name: topology
        tasks_from: shared
      run_once: true  # noqa: run-once[task]
  roles:
    - role: service
      vars: {__service_is_tolerant: true}

- name: Replace replicas that run with outdated settings or secrets, one host at a time
  hosts: "{{ groups['roll_service'] | default('!all') }}"
  <<: *play
  serial: 1
  tasks:
    - name: Replace this host's replicas, each after its last request
      ansible.builtin.include_role:
        name: service
        tasks_from: roll.yml

- name: Report broken services
  import_playbook: broken_services.yml
