---
# For ansible/scale.yml: changes the number of read replicas of PostgreSQL.
- name: Record the number and create the new hosts
  import_playbook: scale_hosts_start.yml
  vars: {scale_tier: replica, scale_number: "{{ postgres_replicas }}"}

# One at a time: each copy takes two of the primary's WAL senders, and time of its disk. The exporters of PostgreSQL and
# PgBouncer read a file that the role node_exporter writes.
- name: Start the new PostgreSQL replicas
  hosts: scale_arriving
  <<: &play
    strategy: freehold.platform.freehold
    force_handlers: true
    become: true
    gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles:
    - role: node_exporter
    - role: patroni
    - role: pgbouncer

- name: Update the list of PostgreSQL replicas in the host proxies
  hosts: app:&scale_staying
  <<: *play
  max_fail_percentage: 0
  tasks:
    - name: Configure the host proxy
      ansible.builtin.include_role:
        name: host_proxy
        tasks_from: configure.yml

# This can come last: until then the journal keeps the logs.
- name: Configure logs on the new hosts
  hosts: scale_arriving
  <<: *play
  any_errors_fatal: true
  roles:
    - role: syslog_ng

# The host proxies send no more queries here. PgBouncer closes each connection after its query.
- name: Stop PostgreSQL on departing replicas
  hosts: scale_leaving
  <<: *play
  ignore_unreachable: true
  tasks:
    - name: Stop the database after its last query
      block:
        - name: Stop PgBouncer, then PostgreSQL
          ansible.builtin.systemd_service:
            name: "{{ item }}"
            state: stopped
          loop: [pgbouncer, patroni]
      rescue:
        - name: Report that the host is removed anyway
          ansible.builtin.debug:
            msg: >-
              {{ inventory_hostname }} could not stop PostgreSQL: it was never ready, or it is broken. It is removed
              anyway. Its unfinished queries are repeated on other hosts.

- name: Remove the departing hosts
  import_playbook: scale_hosts_end.yml
