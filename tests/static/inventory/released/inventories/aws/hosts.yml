---
# Hosts that are always there. App hosts are an Auto Scaling Group's. Addresses: the first quarter of a tier's network is zone a's, the
# second zone b's, the third zone c's. Users' Elastic IP leads to the second address of the edge host that holds `topology_vip`.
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
    # An Auto Scaling Group's: app.aws_ec2.yml says which there are.
    app: {hosts: {}}
    fleet_arriving: {hosts: {}}
    fleet_leaving: {hosts: {}}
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
