---
# Brings this host back into service, from any step of an update.
- name: Start the platform's services
  freehold.platform.host_update:
    state: started

- name: Resume the edge
  ansible.builtin.include_role: {name: haproxy, tasks_from: resume}
  when: "'edge' in group_names"

- name: Resume Valkey
  ansible.builtin.include_role: {name: valkey, tasks_from: resume}
  when: "'valkey' in group_names and 'valkey' not in topology_idle_stores | default([])"

- name: Resume RabbitMQ
  ansible.builtin.include_role: {name: rabbitmq, tasks_from: resume}
  when: "'rabbitmq' in group_names and 'rabbitmq' not in topology_idle_stores | default([])"

- name: Resume the services
  ansible.builtin.include_role: {name: host_proxy, tasks_from: resume}
  when: __update_has_proxy

- name: Wait until the host is back in all its clusters
  ansible.builtin.import_tasks: whole.yml

- name: Check that everything runs that ran before
  freehold.platform.host_update:
    state: finished
