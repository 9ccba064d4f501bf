---
# A single host with everything, to try the platform on a small machine. `make up LAYOUT=one` creates it. It has no
# failover.
plugin: freehold.platform.lab_hosts
layout: one
all:
  children:
    node:
      hosts:
        node1: {zone: a, address: "{{ lab_prefix }}.17"}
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
    logs: {children: {ops: {}}}
    grafana: {children: {ops: {}}}
