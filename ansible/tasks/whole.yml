---
# Waits until each cluster of this host can lose a member, and fails if one cannot.
- name: Check etcd
  ansible.builtin.include_role: {name: etcd, tasks_from: whole}
  when: "'etcd' in group_names"

- name: Check PostgreSQL
  ansible.builtin.include_role: {name: patroni, tasks_from: whole}
  when: "'postgres' in group_names"

- name: Check Valkey
  ansible.builtin.include_role: {name: valkey, tasks_from: whole}
  when: "'valkey' in group_names and 'valkey' not in topology_idle_stores | default([])"

- name: Check RabbitMQ
  ansible.builtin.include_role: {name: rabbitmq, tasks_from: whole}
  when: "'rabbitmq' in group_names and 'rabbitmq' not in topology_idle_stores | default([])"

- name: Check the services
  ansible.builtin.include_role: {name: service, tasks_from: whole}
  when: "'app' in group_names"
