---
# vagrant/Vagrantfile makes a machine of each host from this file: address, memory in MiB, cores. After a change, `vagrant reload HOST`.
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
