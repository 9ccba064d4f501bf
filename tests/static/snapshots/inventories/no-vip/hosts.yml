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
    # It runs a host proxy only for Grafana.
    dashboards: {hosts: {ops2: {zone: a, address: 192.0.2.34, memory_mb: 2048, cpus: 1}}}
    ops: {children: {node: {}, dashboards: {}}}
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
    registry: {children: {node: {}}}
    identity: {children: {node: {}}}
    prometheus: {children: {node: {}, dashboards: {}}}
    alertmanager: {children: {node: {}}}
    autoscaler: {children: {node: {}}}
    jaeger: {children: {node: {}}}
    logs: {children: {node: {}}}
    grafana: {children: {node: {}, dashboards: {}}}
