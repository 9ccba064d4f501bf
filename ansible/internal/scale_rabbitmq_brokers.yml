---
# For ansible/scale.yml: changes the number of RabbitMQ brokers.
- name: Record the number and create the new hosts
  import_playbook: scale_hosts_start.yml
  vars: {scale_tier: broker, scale_number: "{{ rabbitmq_brokers }}"}

# One at a time: each broker leaves all queues before the next. The next play removes brokers that no longer respond.
- name: Remove departing brokers from the RabbitMQ cluster
  hosts: scale_leaving
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
  gather_facts: false
  serial: 1
  # any_errors_fatal would also end the run at an unreachable host.
  max_fail_percentage: 0
  ignore_unreachable: true
  tasks:
    - name: Remove this broker from the cluster
      ansible.builtin.include_role:
        name: rabbitmq
        tasks_from: leave.yml

# Brokers find each other by host name.
- name: Update the RabbitMQ cluster and the members of its queues
  hosts: rabbitmq:&scale_active
  <<: *play
  gather_facts: true
  gather_subset: ["!all", "!min", distribution, dns, hardware, platform, virtual]
  any_errors_fatal: true
  tasks:
    - name: Update the host names
      ansible.builtin.include_role:
        name: base
        tasks_from: configure.yml
      when: inventory_hostname not in groups['fleet_arriving']

    - name: Install the node exporter
      ansible.builtin.include_role:
        name: node_exporter
      when: inventory_hostname in groups['fleet_arriving']

    - name: Configure the RabbitMQ cluster
      ansible.builtin.include_role:
        name: rabbitmq

- name: Restart brokers where settings have changed, one host at a time
  hosts: roll_rabbitmq
  <<: *play
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Restart this broker and wait until it is back
      ansible.builtin.include_role:
        name: rabbitmq
        tasks_from: roll.yml

# This can come last: until then the journal keeps the logs.
- name: Configure logs on the new hosts
  hosts: scale_arriving
  <<: *play
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: syslog_ng

- name: Remove the departing hosts
  import_playbook: scale_hosts_end.yml
