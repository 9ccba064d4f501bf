---
# All hosts except app hosts, which belong to an Auto Scaling group. The first quarter of a tier's network is for zone
# a, the second for zone b, the third for zone c. The Elastic IP of the users points to the second address of the edge
# host that has `topology_vip`.
all:
  children:
    edge:
      hosts:
        edge1: {zone: a, address: 10.40.0.17, aws_second_address: 10.40.0.18}
        edge2: {zone: b, address: 10.40.4.17, aws_second_address: 10.40.4.18}
    ops:
      hosts:
        ops1: {zone: a, address: 10.40.16.17}
        ops2: {zone: b, address: 10.40.20.17}
    data:
      hosts:
        data1: {zone: a, address: 10.40.32.17}
        data2: {zone: b, address: 10.40.36.17}
        data3: {zone: c, address: 10.40.40.17}
    # app.aws_ec2.yml adds the current hosts of the Auto Scaling group.
    app: {hosts: {}}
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
