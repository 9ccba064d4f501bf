---
argument_specs:
  main:
    short_description: Firewall of each host, whose nftables rules are generated from the access matrix
    options:
      firewall_rollback_seconds:
        description: >-
          How long a host waits, after a change of its rules, for Ansible to open a new SSH connection. Then it restores
          the previous rules.
        type: int
        default: 60
      firewall_new_connections_per_source:
        description: >-
          Maximum number of new connections a second from one user's address to an edge host, after a burst of five
          times as many. 0 for no limit. Hosts, controllers and trusted proxies have none.
        type: int
        default: 200
