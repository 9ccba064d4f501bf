---
# Gives all work of this host to the others.
- name: Let the commands of services end
  ansible.builtin.include_role: {name: service, tasks_from: drain}
  when: "'app' in group_names"

- name: Drain the edge
  ansible.builtin.include_role: {name: haproxy, tasks_from: drain}
  when: "'edge' in group_names"

- name: Drain the services
  ansible.builtin.include_role: {name: host_proxy, tasks_from: drain}
  when: __update_has_proxy

- name: Back up the volumes
  ansible.builtin.include_role: {name: service, tasks_from: drain_volumes}
  when: drain is defined and 'app' in group_names and topology_needs.used_by.volume | length > 0

- name: Move the PostgreSQL primary
  ansible.builtin.include_tasks: switchover.yml
  when: "'postgres' in group_names"

- name: Drain PostgreSQL
  ansible.builtin.include_role: {name: patroni, tasks_from: drain}
  when: "'postgres' in group_names"

- name: Drain Valkey
  ansible.builtin.include_role: {name: valkey, tasks_from: drain}
  when: "'valkey' in group_names and 'valkey' not in topology_idle_stores | default([])"

- name: Drain RabbitMQ
  ansible.builtin.include_role: {name: rabbitmq, tasks_from: drain}
  when: "'rabbitmq' in group_names and 'rabbitmq' not in topology_idle_stores | default([])"

- name: Drain the buckets
  ansible.builtin.include_role: {name: swift, tasks_from: drain}
  when: inventory_hostname in topology_storage_hosts
