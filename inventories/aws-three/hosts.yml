---
# Three instances that run everything, one in each zone. They are in the subnets of the edge. The Elastic IP of the
# users points to the second address of the host that has `topology_vip`.
all:
  children:
    node:
      hosts:
        node1: {zone: a, address: 10.40.0.17, aws_second_address: 10.40.0.18}
        node2: {zone: b, address: 10.40.4.17, aws_second_address: 10.40.4.18}
        node3: {zone: c, address: 10.40.8.17, aws_second_address: 10.40.8.18}

    edge: {children: {node: {}}}
    # app.aws_ec2.yml adds the current hosts of the Auto Scaling group.
    app: {children: {node: {}}}
    data: {children: {node: {}}}
    ops: {hosts: {node1: {}, node2: {}}}
    # The one app host for services with volumes.
    volumes: {hosts: {node3: {}}}
    fleet_arriving: {hosts: {}}
    fleet_leaving: {hosts: {}}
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
