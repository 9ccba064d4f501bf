---
# For ansible/scale.yml: changes the number of app hosts.
- name: Record the number and create the new hosts
  import_playbook: scale_hosts_start.yml
  vars: {scale_tier: app, scale_number: "{{ app_hosts }}"}

- name: Install Podman on the new hosts
  hosts: scale_arriving
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
    gather_facts: false
  any_errors_fatal: true
  roles:
    - role: podman
  tasks:
    - name: Start to pull the images in the background
      ansible.builtin.include_role:
        name: service
        tasks_from: fetch.yml

- name: Start the services on the new app hosts
  hosts: scale_arriving
  <<: *play
  any_errors_fatal: true
  roles:
    - role: host_proxy
    - role: service

# If this fails, they move when the host stops.
- name: Move the singletons away from departing app hosts
  hosts: scale_leaving
  <<: *play
  ignore_unreachable: true
  roles:
    - role: topology
  tasks:
    - name: Give them to the other hosts
      when: topology_services | selectattr('singleton') | length > 0
      block:
        - name: Wait until they run there
          ansible.builtin.include_role: {name: service, tasks_from: leave}
      rescue:
        - name: Report that the host is removed anyway
          ansible.builtin.debug:
            msg: "{{ inventory_hostname }} could not hand over its singletons. They pause until it has stopped."

- name: Update the list of app hosts on the edge hosts
  hosts: edge:&scale_staying
  <<: *play
  max_fail_percentage: 0
  tasks:
    - name: Configure HAProxy
      ansible.builtin.include_role:
        name: haproxy
        tasks_from: configure.yml

- name: Distribute the replicas of services over the app hosts
  hosts: app:&scale_staying
  <<: *play
  max_fail_percentage: 0
  roles:
    - role: topology
  tasks:
    - name: Update the hosts that get calls
      ansible.builtin.include_role:
        name: host_proxy
        tasks_from: configure.yml
      when: topology_services | selectattr('is_called') | length > 0

    - name: Update the existing app hosts
      ansible.builtin.include_role:
        name: service
        tasks_from: configure.yml

# This can come last: until then the journal keeps the logs.
- name: Configure metrics and logs on the new hosts
  hosts: scale_arriving
  <<: *play
  any_errors_fatal: true
  roles:
    - role: node_exporter
    - role: syslog_ng

# Hosts that no longer respond are removed as well.
- name: Stop the services on departing app hosts
  hosts: scale_leaving
  <<: *play
  ignore_unreachable: true
  tasks:
    - name: Stop all services, each after its last request
      block:
        - name: Remove the services from this host
          ansible.builtin.include_role:
            name: service
            tasks_from: configure.yml
      rescue:
        - name: Report that the host is removed anyway
          ansible.builtin.debug:
            msg: >-
              {{ inventory_hostname }} could not stop its services: it was never ready, or it is broken. It is removed
              anyway. It no longer gets requests, and other hosts process the messages that its workers had not
              finished.

        - name: Remember that the host did not respond
          ansible.builtin.set_fact:
            __scale_silent: true

- name: Remove the departing hosts
  import_playbook: scale_hosts_end.yml
