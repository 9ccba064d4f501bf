---
argument_specs:
  main:
    short_description: RabbitMQ broker of a cluster with a copy of each queue on every node
    options:
      rabbitmq_memory_mb:
        description: >-
          Memory use in MiB at which the broker stops accepting messages, until others are consumed. The default is a
          quarter of the data tier's part of the host's memory, and at least 192.
        type: int
        default: "{{ [__rabbitmq_host_memory_mb | int * 25 // 100 // topology_memory_parts | int, 192] | max }}"
      rabbitmq_disk_free_limit_mb:
        description: Free disk space in MiB below which the broker stops accepting messages.
        type: int
        default: 512
      rabbitmq_queue_quota_mb:
        description: >-
          Maximum size in MiB of each queue in the virtual hosts of C(needs), by default 128. With 0, only the disk
          limits it (docs/deploy/stores.md#quotas).
        type: int
        default: "{{ topology_default_quotas.rabbitmq_queue_quota_mb }}"
      rabbitmq_max_queues:
        description: Number of queues that a service can declare itself, if C(rabbitmq_queue_quota_mb) is set.
        type: int
        default: 100
      rabbitmq_net_tick_seconds:
        description: >-
          Seconds without a response after which other brokers consider a broker dead. In practice it takes between 3/4
          and 5/4 of this time.
        type: int
        default: 10
      rabbitmq_heartbeat_seconds:
        description: >-
          Heartbeat timeout in seconds that the broker proposes to its clients. A client may request a shorter one.
        type: int
        default: 10
      rabbitmq_form_seconds:
        description: >-
          Maximum number of seconds for a broker to start, join the cluster and be a member of all its queues.
        type: int
        default: 180
      rabbitmq_vhosts:
        description: Virtual hosts, one for each service that uses queues.
        type: list
        elements: str
        default: "{{ topology_application.rabbitmq_vhosts | default([]) }}"
      rabbitmq_users:
        description: Users of the services, each with only the permissions that it needs.
        type: list
        elements: dict
        default: "{{ topology_application.rabbitmq_users | default([]) }}"
        options:
          name:
            description: Name of the user.
            type: str
            required: true
          password:
            description: Password of the user.
            type: str
            required: true
            no_log: true
          permissions:
            description: Permissions of the user in each virtual host.
            type: list
            elements: dict
            required: true
            options:
              vhost:
                description: Virtual host.
                type: str
                required: true
              configure:
                description: >-
                  Regular expression for the names of queues and exchanges that the user may declare and delete.
                type: str
                required: true
              write:
                description: Regular expression for the names of exchanges that the user may publish to.
                type: str
                required: true
              read:
                description: Regular expression for the names of queues that the user may consume from.
                type: str
                required: true
      rabbitmq_exchanges:
        description: Durable exchanges.
        type: list
        elements: dict
        default: "{{ topology_application.rabbitmq_exchanges | default([]) }}"
        options:
          vhost:
            description: Virtual host.
            type: str
            required: true
          name:
            description: Name of the exchange.
            type: str
            required: true
          type:
            description: Type of the exchange.
            type: str
            choices: [direct, fanout, topic, headers]
            required: true
      rabbitmq_queues:
        description: Queues, with a member on every host.
        type: list
        elements: dict
        default: "{{ topology_application.rabbitmq_queues | default([]) }}"
        options:
          vhost:
            description: Virtual host.
            type: str
            required: true
          name:
            description: Name of the queue.
            type: str
            required: true
          leader:
            description: >-
              Host on which the queue's leader should run, as its number in the group. Hosts are counted from 1 in the
              order of their names, those of the tier C(broker) last. After a failure, the leader returns there by
              itself; the leader of a stream does not.
            type: int
            required: true
          type:
            description: >-
              Type of the queue. A stream keeps messages after they are read, for as long as its policy allows.
            type: str
            choices: [quorum, stream]
            default: quorum
      rabbitmq_bindings:
        description: Bindings of queues to exchanges.
        type: list
        elements: dict
        default: "{{ topology_application.rabbitmq_bindings | default([]) }}"
        options:
          vhost:
            description: Virtual host.
            type: str
            required: true
          source:
            description: Exchange.
            type: str
            required: true
          destination:
            description: Queue.
            type: str
            required: true
          routing_key:
            description: Routing key.
            type: str
            required: true
      rabbitmq_policies:
        description: Policies of queues. Unlike the arguments of a queue, they can be changed later.
        type: list
        elements: dict
        default: "{{ topology_application.rabbitmq_policies | default([]) }}"
        options:
          vhost:
            description: Virtual host.
            type: str
            required: true
          name:
            description: Name of the policy.
            type: str
            required: true
          pattern:
            description: Regular expression for the names of the queues.
            type: str
            required: true
          apply-to:
            description: Type of the queues. The policy does not apply to other types, even if their names match.
            type: str
            choices: [quorum_queues, streams]
            default: quorum_queues
          definition:
            description: Settings of the policy, with RabbitMQ's own keys.
            type: dict
            required: true
      rabbitmq_admin_password:
        description: Password of the user `admin`, who has all permissions.
        type: str
        default: ""
        no_log: true
      rabbitmq_monitor_password:
        description: Password of the user `monitor`, who can see queues and nodes but no messages.
        type: str
        default: ""
        no_log: true
      rabbitmq_erlang_cookie:
        description: Secret with which the brokers authenticate to each other.
        type: str
        default: ""
        no_log: true
