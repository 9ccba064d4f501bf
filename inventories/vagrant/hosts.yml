---
# vagrant/Vagrantfile creates a machine for each host in this file, with its address, memory (MiB) and cores. After a
# change, run `vagrant reload HOST`.
all:
  children:
    edge:
      vars: {memory_mb: 768, cpus: 1, disk_mb: 4096}
      hosts:
        edge1: {zone: a, address: 192.168.56.17}
        edge2: {zone: b, address: 192.168.56.18}
    ops:
      vars: {memory_mb: 1792, cpus: 1, disk_mb: 6144}
      hosts:
        ops1: {zone: a, address: 192.168.56.33}
        ops2: {zone: b, address: 192.168.56.34}
    data:
      vars: {memory_mb: 2048, cpus: 1, disk_mb: 6144}
      hosts:
        data1: {zone: a, address: 192.168.56.49}
        data2: {zone: b, address: 192.168.56.50}
        data3: {zone: c, address: 192.168.56.51}
    app:
      vars: {memory_mb: 1536, cpus: 1, disk_mb: 6144}
      hosts:
        app1: {zone: a, address: 192.168.56.65}
        app2: {zone: b, address: 192.168.56.66}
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
