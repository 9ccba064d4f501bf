---
# The lab has three hosts, like the servers of a small company. Each of them runs the edge, services and databases. Two
# also run logins and monitoring. nine-hosts.yml has a host for each job instead.
plugin: freehold.platform.lab_hosts
layout: three
all:
  children:
    node:
      # The edge answers reads of products. It is set here, so that any file in group_vars can override it.
      vars: {sample_shop_cache: true}
      hosts:
        node1: {zone: a, address: "{{ lab_prefix }}.17"}
        node2: {zone: b, address: "{{ lab_prefix }}.18"}
        node3: {zone: c, address: "{{ lab_prefix }}.19"}
    edge: {children: {node: {}}}
    app: {children: {node: {}}}
    data: {children: {node: {}}}
    ops: {hosts: {node1: {}, node2: {}}}
    # The one app host for services with volumes.
    volumes: {hosts: {node3: {}}}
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
