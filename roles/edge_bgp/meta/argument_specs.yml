---
argument_specs:
  main:
    short_description: An address that the edge hosts announce with BGP (BIRD)
    description:
      - Runs on the edge hosts while C(topology_bgp_address) is set.
    options:
      edge_bgp_as:
        description: Number of the autonomous system of the edge hosts.
        type: int
        default: 0
      edge_bgp_peers:
        description: The routers of this edge host.
        type: list
        elements: dict
        default: []
        options:
          address:
            description: IPv4 address of the router.
            type: str
            required: true
          as:
            description: Number of its autonomous system.
            type: int
            required: true
          password:
            description: Password of the session (TCP MD5), if it has one.
            type: str
            no_log: true
          multihop:
            description: Whether the router is outside the networks of the host.
            type: bool
            default: false
