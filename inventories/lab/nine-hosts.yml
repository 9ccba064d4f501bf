---
# A host for each job, to try scaling and to test roles. `make up LAYOUT=nine` creates these hosts instead of the three
# in hosts.yml.
plugin: freehold.platform.lab_hosts
layout: nine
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
    # The one app host for services with volumes.
    volumes: {hosts: {app2: {}}}
    # Read replicas of PostgreSQL, in addition to the data hosts. Optional.
    replica: {hosts: {}}
    # Hosts with a part of Valkey's keys, in addition to the data hosts. Optional.
    shard: {hosts: {}}
    # RabbitMQ brokers, in addition to the data hosts. Optional, in an even number, so that the total is odd.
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
