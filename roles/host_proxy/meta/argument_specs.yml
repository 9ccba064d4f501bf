---
argument_specs:
  main:
    short_description: >-
      HAProxy on each app and ops host, which forwards requests to services and connects them to PostgreSQL
    description:
      - Accepts requests from the edge over mTLS, and balances them over this host's replicas of the service that the
        edge names.
      - Gives services access to the primary and the replicas of PostgreSQL, at the gateway of the service's network.
      - On hosts of the group C(registry), lets app hosts and the other registries pull images.
    options:
      host_proxy_threads:
        description: >-
          Number of HAProxy's threads. One handles some 20,000 requests a second, and reuses connections best.
        type: int
        default: 1
      host_proxy_max_connections:
        description: Maximum number of open connections at one port. All ports together may have twice as many.
        type: int
        default: 4096
      host_proxy_replica_slots:
        description: >-
          Number of replicas of one service that this host proxy checks, at most 9. Those that do not run count as down.
        type: int
        default: 9
