---
# Three existing servers: copy this folder and enter yours. docs/start/servers.md lists what they need, and
# how to use more. Servers reach each other by `address`. If you reach one by another address, set `ansible_host` too.
all:
  children:
    node:
      hosts:
        node1: {zone: a, address: 198.51.100.17}
        node2: {zone: b, address: 198.51.100.18}
        node3: {zone: c, address: 198.51.100.19}

    # Load balancing, and the virtual IP.
    edge: {children: {node: {}}}
    # Services in containers.
    app: {children: {node: {}}}
    # PostgreSQL, Valkey, RabbitMQ and etcd, on an odd number of servers.
    data: {children: {node: {}}}
    # Logins, images and monitoring. Two are enough.
    ops: {hosts: {node1: {}, node2: {}}}
    # The one app host for services with volumes.
    volumes: {hosts: {node3: {}}}
    # Servers for a single job, in addition: read replicas of PostgreSQL, a part of Valkey's keys, and RabbitMQ brokers.
    # All are optional. The total number of brokers must be odd.
    replica: {hosts: {}}
    shard: {hosts: {}}
    broker: {hosts: {}}

    etcd: {children: {data: {}}}
    postgres: {children: {data: {}, replica: {}}}
    valkey: {children: {data: {}, shard: {}}}
    rabbitmq: {children: {data: {}, broker: {}}}
    registry: {children: {ops: {}}}
    identity: {children: {ops: {}}}
    prometheus: {children: {ops: {}}}
    alertmanager: {children: {ops: {}}}
    autoscaler: {children: {ops: {}}}
    jaeger: {children: {ops: {}}}
    logs: {children: {ops: {}}}
    grafana: {children: {ops: {}}}
