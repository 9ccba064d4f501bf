---
argument_specs:
  main:
    short_description: Autoscaler, which adapts the number of service replicas and of hosts to the load
    description:
      - Prometheus calculates how many replicas and hosts the policies need (C(scaling) of an entry of C(services),
        C(topology_host_scaling) and C(topology_replica_scaling)). Every two seconds, the autoscaler compares that with
        the record in etcd and writes the difference there.
      - App hosts read the record and start or stop replicas. C(freehold autoscale) reads it and adds or removes hosts.
      - Only one autoscaler is active at a time.
      - If Prometheus has no result from the last ten seconds, or etcd does not answer, the numbers stay as they are.
      - Needs the host proxy on its hosts, through which Prometheus scrapes its metrics.
    options:
      autoscaler_dry_run:
        description: Whether to log decisions without carrying them out.
        type: bool
        default: false
  hosts:
    short_description: Record how many hosts a tier should have, for the autoscaler to continue from
    options:
      autoscaler_tier:
        description: The tier.
        type: str
        choices: [app]
        required: true
      autoscaler_hosts:
        description: The number of hosts.
        type: int
        required: true
