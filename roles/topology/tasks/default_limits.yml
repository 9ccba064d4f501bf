---
# A default must not stop what runs. So a host compares each one with its data before the roles first apply it.
- name: Check that the default limits stop nothing that runs
  freehold.platform.default_limits:
    limits: "{{ __topology_defaults | freehold.platform.new_limits(__topology_applied, __topology_limited) }}"
    defaults: "{{ __topology_defaults }}"
    port: "{{ topology_ports.postgres }}"
  when: __topology_defaults != __topology_applied and not recover | default(false) | bool
  vars:
    __topology_defaults: >-
      {{ topology_default_quotas | freehold.platform.defaults_in_use(hostvars[inventory_hostname], group_names) }}
    __topology_applied: "{{ ansible_facts['ansible_local']['default_limits'] | default({}) }}"
    # The defaults of other roles are not loaded here.
    __topology_limited:
      quotas: >-
        {{ topology_default_quotas | combine(dict(topology_default_quotas
           | zip(query('ansible.builtin.vars', *topology_default_quotas, default='')) | rejectattr(1, 'eq', ''))) }}
      needs: "{{ topology_needs }}"
      databases: "{{ patroni_databases | default(topology_application.patroni_databases) | default([]) }}"
      database_quotas: "{{ patroni_quotas_mb | default({}) }}"
      buckets: "{{ topology_all_buckets }}"
      max_queues: "{{ rabbitmq_max_queues | default(100) }}"
      realm: "{{ topology_issuer | basename }}"
      has_sign_up: "{{ topology_application.keycloak_sign_up | default(false) }}"
      has_ipv6: "{{ topology_ipv6 | bool }}"
