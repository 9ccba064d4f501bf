---
# Changes the number of replicas or of hosts, without an interruption. Each run takes one of these:
#
# `-e service=hello -e replicas=4`: the replicas of a service, over all its hosts. The service needs a policy
# (`scaling` in its entry in `services`), and the number must be within its bounds. New replicas get requests when they
# are ready. Replicas that stop finish their requests first. If an autoscaler runs, it continues from the new number: it
# removes replicas that the load does not need after the policy's window.
#
# `-e app_hosts=3`: the app hosts. New hosts come from the group `standby`, or the provider creates them, first in the
# zone with the fewest. They get requests when they are ready. A smaller number removes added hosts after their last
# request, never hosts that the inventory declares. Unreachable hosts do not block the run; site.yml updates them when
# they are back. If `topology_host_scaling` is set, the number must be within its bounds, and the autoscaler continues
# from it.
#
# `-e postgres_replicas=1`: the read replicas of PostgreSQL in addition to the data hosts. It needs a provider that
# creates hosts. A new replica copies the primary and gets queries when it has caught up. It never becomes the primary,
# and no commit waits for it. A smaller number removes added replicas after their last query. `topology_replica_scaling`
# works as `topology_host_scaling` does.
#
# `-e valkey_shards=5`: the shards of each Valkey cluster, one host each, data hosts included. Keys move to new hosts,
# and away from hosts that are removed, while requests are served.
#
# `-e rabbitmq_brokers=5`: the brokers of RabbitMQ, one host each, data hosts included. Queues get a member on each new
# broker and give up their members on removed ones, while messages are delivered.
#
# If a run is interrupted, the next run for the same kind of host completes it, whatever its number. A second run with
# the same number changes nothing.
- name: Check the arguments
  hosts: all
  strategy: freehold.platform.freehold
  force_handlers: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    __scale_policies: "{{ topology_services | freehold.platform.scaling_policies }}"
    __scale_policy: "{{ __scale_policies | selectattr('name', 'eq', service | default('')) | first | default({}) }}"
    __scale_host_policy: >-
      {{ {'app': topology_host_scaling, 'replica': topology_replica_scaling}[__scale_tier] | default({}) }}
    __scale_number: "{{ app_hosts | default(postgres_replicas) | default('') }}"
    __scale_tier: >-
      {{ 'app' if app_hosts is defined else 'replica' if postgres_replicas is defined
         else 'shard' if valkey_shards is defined else 'broker' if rabbitmq_brokers is defined else '' }}
    __scale_asked: >-
      {{ query('ansible.builtin.varnames',
               '^(service|replicas|app_hosts|postgres_replicas|valkey_shards|rabbitmq_brokers)$') | sort }}
    __scale_bounds: "{{ __scale_policy.min | default(0) }} to {{ __scale_policy.max | default(0) }}"
  roles:
    - role: topology
  tasks:
    - name: Check the service and the number before anything changes
      freehold.platform.preflight:
        rules:
          - that: __scale_tier != '' or __scale_policy | length > 0
            msg: >-
              service must be one with a scaling policy:
              {{ __scale_policies | map(attribute='name') | join(' or ') | default('there is none', true) }} (it is
              `{{ service | default('') }}`). Give -e service=NAME. For other services, change `replicas` in their entry
              in `services` and run site.yml. To scale hosts, give -e app_hosts=NUMBER, -e postgres_replicas=NUMBER
              (read replicas), -e valkey_shards=NUMBER or -e rabbitmq_brokers=NUMBER.
          - that: __scale_tier == '' or __scale_asked | length == 1
            msg: "{{ __scale_asked | join(', ') }} cannot be combined. Scale one thing per run."
          - that: __scale_host_policy | length == 0
              or __scale_number | string is match('^[0-9]+$') and __scale_number | int <= __scale_host_policy.max | int
              and (hosts_recorded | default(false) or __scale_number | int >= __scale_host_policy.min | int)
            msg: >-
              {{ __scale_asked | first }} must be a whole number from {{ __scale_host_policy.min | default }} to
              {{ __scale_host_policy.max | default }}, the bounds of
              {{ 'topology_host_scaling' if app_hosts is defined else 'topology_replica_scaling' }}
              (it is `{{ __scale_number }}`): -e {{ __scale_asked | first }}=NUMBER.
          - that: __scale_policy | length == 0
              or (replicas | default('') | string is match('^[0-9]+$')
              and replicas | default(0) | int >= __scale_policy.min | default(0) | int
              and replicas | default(0) | int <= __scale_policy.max | default(0) | int)
            msg: >-
              replicas must be a whole number from {{ __scale_bounds }}, the bounds of the service's policy
              (`scaling.min` and `scaling.max`). It is `{{ replicas | default('') }}`: -e replicas=NUMBER.
      run_once: true  # noqa: run-once[task]

- name: Wait for other operators
  import_playbook: turn.yml

- name: Scale what the arguments name
  import_playbook: "internal/scale_{{ 'app_hosts' if app_hosts is defined
                    else 'postgres_replicas' if postgres_replicas is defined
                    else 'valkey_shards' if valkey_shards is defined
                    else 'rabbitmq_brokers' if rabbitmq_brokers is defined else 'service' }}.yml"
