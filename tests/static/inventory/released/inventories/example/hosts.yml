---
# Servers that exist: copy this folder and put yours in. docs/your-own-servers.md says what each must have.
# `address` is the one by which hosts reach each other. Where you reach a host by another, give it `ansible_host`.
all:
  children:
    edge:
      hosts:
        edge1: {zone: a, address: 198.51.100.17}
        edge2: {zone: b, address: 198.51.100.18}
    ops:
      hosts:
        ops1: {zone: a, address: 198.51.100.33}
        ops2: {zone: b, address: 198.51.100.34}
    data:
      hosts:
        data1: {zone: a, address: 198.51.100.49}
        data2: {zone: b, address: 198.51.100.50}
        data3: {zone: c, address: 198.51.100.51}
    app:
      hosts:
        app1: {zone: a, address: 198.51.100.65}
        app2: {zone: b, address: 198.51.100.66}
    # Read replicas of PostgreSQL beside the data hosts, where there are any.
    replica: {hosts: {}}
    # Hosts with a part of Valkey's keys beside the data hosts, where there are any.
    shard: {hosts: {}}
    # Brokers beside those of the data hosts, where there are any: an even number.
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
