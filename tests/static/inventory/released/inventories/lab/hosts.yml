---
all:
  children:
    edge:
      hosts:
        edge1: {zone: a, address: "{{ lab_prefix }}.17"}
        edge2: {zone: b, address: "{{ lab_prefix }}.18"}
    ops:
      hosts:
        ops1: {zone: a, address: "{{ lab_prefix }}.33"}
        ops2: {zone: b, address: "{{ lab_prefix }}.34"}
    data:
      hosts:
        data1: {zone: a, address: "{{ lab_prefix }}.49"}
        data2: {zone: b, address: "{{ lab_prefix }}.50"}
        data3: {zone: c, address: "{{ lab_prefix }}.51"}
    app:
      hosts:
        app1: {zone: a, address: "{{ lab_prefix }}.65"}
        app2: {zone: b, address: "{{ lab_prefix }}.66"}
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
