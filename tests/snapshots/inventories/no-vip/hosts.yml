---
# What `everything` cannot have too: DNS and BGP instead of a virtual IP, no shop, no optional programs.
all:
  children:
    node:
      hosts:
        node1: {zone: a, address: 192.0.2.17, memory_mb: 4096, cpus: 2}
    edge: {children: {node: {}}}
    app: {children: {node: {}}}
    data: {children: {node: {}}}
    ops: {children: {node: {}}}
    # The one app host for services with volumes.
    volumes: {hosts: {node1: {}}}
    # Hosts that scaling adds for a single job.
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
    loki: {children: {ops: {}}}
    grafana: {children: {ops: {}}}
