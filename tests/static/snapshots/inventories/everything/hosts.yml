---
# With no-vip, this inventory uses every feature. It has the lab's hosts, and hosts of each tier that can be added.
all:
  children:
    node:
      vars: {memory_mb: 16384, cpus: 4}
      hosts:
        node1: {zone: a, address: 192.0.2.17}
        node2: {zone: b, address: 192.0.2.18}
        node3: {zone: c, address: 192.0.2.19}
    edge: {children: {node: {}}}
    app: {children: {node: {}}}
    data: {children: {node: {}}}
    ops: {hosts: {node1: {}, node2: {}}}
    volumes: {hosts: {node3: {}}}
    replica: {hosts: {replica1: {zone: a, address: 192.0.2.129, memory_mb: 2048, cpus: 1, ansible_port: 2222}}}
    shard: {hosts: {shard1: {zone: b, address: 192.0.2.145, memory_mb: 2048, cpus: 1}}}
    broker:
      vars: {memory_mb: 2048, cpus: 1}
      hosts:
        broker1: {zone: b, address: 192.0.2.161}
        broker2: {zone: c, address: 192.0.2.162}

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
