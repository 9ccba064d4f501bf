---
argument_specs:
  main:
    short_description: oauth2-proxy, which lets operators search logs in a browser
    description:
      - The edge forwards C(/select/vmui/) to it. Users log in through Keycloak and must be in C(topology_operators).
        Then oauth2-proxy passes their requests on to the VictoriaLogs of its host, but only searches.
      - Runs on the hosts of the group C(logs), on loopback. Each of them accepts the sessions of the others.
      - Optional. Does nothing if no source provides VictoriaLogs or oauth2-proxy, or if one of its two secrets is
        empty.
    options:
      oauth2_proxy_session_minutes:
        description: >-
          Minutes after which oauth2-proxy checks again with Keycloak whether a user is an operator. Users who are still
          logged in there do not notice it.
        type: int
        default: 60
      oauth2_proxy_client_secret:
        description: Secret of the client C(victorialogs), which the role keycloak creates.
        type: str
        no_log: true
        default: ""
      oauth2_proxy_cookie_secret:
        description: Secret from which the key of the session cookies is derived.
        type: str
        no_log: true
        default: ""
