---
argument_specs:
  main:
    short_description: HAProxy on the edge, which terminates TLS and balances requests over the app hosts
    options:
      haproxy_certificate:
        description: >-
          PEM file on the controller with private key, certificate and chain, for the site that users open. If empty,
          HAProxy uses a certificate of the internal CA that names the virtual IP.
        type: str
        default: ""
      haproxy_acme:
        description: >-
          Whether the edge hosts order a certificate for users from a public authority by ACME, share it, and renew it.
          By setting this, you agree to the terms of the authority.
        type: bool
        default: false
      haproxy_acme_routes:
        description: >-
          The C(host) of each route gets a public certificate, also without C(haproxy_acme). A name that does not lead
          to the edge yet does not hold up the others. It has no effect with C(haproxy_certificate). It is on by
          default, unless the site has a private address.
        type: bool
        default: "{{ topology_is_public }}"
      haproxy_acme_directory:
        description: Address of the authority's ACME directory. The default is that of Let's Encrypt.
        type: str
        default: https://acme-v02.api.letsencrypt.org/directory
      haproxy_acme_names:
        description: >-
          DNS names in this certificate, by default that of C(topology_url), the C(host) of all routes, and those of
          C(haproxy_redirects). Without C(haproxy_acme_dns), each must lead to the edge from the internet, at port 80.
        type: list
        elements: str
        default: >-
          {{ (topology_services | map(attribute='routes') | flatten
              | selectattr('host', 'defined') | map(attribute='host') | select | list
              + (haproxy_redirects | freehold.platform.edge_redirects).targets | list)
             | freehold.platform.acme_names([topology_url, topology_operators_url],
                                            acme=haproxy_acme, routes=haproxy_acme_routes, dns=haproxy_acme_dns) }}
      haproxy_acme_account_secret:
        description: Secret from which the key of the account at the authority is derived.
        type: str
        no_log: true
        default: ""
      haproxy_acme_dns:
        description: >-
          DNS provider of these names, as acme.sh calls it, such as C(hetzner), C(cf) or C(aws). The edge then proves
          its names with DNS records (DNS-01), and they can be wildcards.
        type: str
        default: ""
      haproxy_acme_dns_settings:
        description: Environment variables that acme.sh needs for that provider, such as its API token.
        type: dict
        default: {}
      haproxy_acme_dns_seconds:
        description: Time until all name servers of that provider have a new record, in seconds.
        type: int
        default: 120
      haproxy_hsts_seconds:
        description: How long browsers remember to open this site only over HTTPS, in seconds.
        type: int
        default: 31536000
      haproxy_hsts_subdomains:
        description: Whether browsers also open all names below those of the site only over HTTPS.
        type: bool
        default: false
      haproxy_redirects:
        description: "Host names to redirect, each with its target: C({www.example.com: example.com})."
        type: dict
        default: {}
      haproxy_http3:
        description: Whether the edge also offers HTTP/3, on UDP port 443.
        type: bool
        default: false
      haproxy_traced_networks:
        description: >-
          Networks, as ADDRESS/BITS, from which HAProxy accepts the header C(traceparent), with its sampling decision.
          In all other requests it replaces the header and starts a new trace.
        type: list
        elements: str
        default: []
      haproxy_max_connections:
        description: >-
          Maximum number of open HTTPS connections on one edge host. Port 80 gets a quarter as many.
        type: int
        default: 4000
      haproxy_max_body_bytes:
        description: >-
          Maximum size of a request body. Larger requests get a 413. On routes with C(retry_posts), the maximum for a
          POST is 12 KiB.
        type: int
        default: 10485760
      haproxy_connections_per_source:
        description: >-
          Maximum number of requests in progress from one address. Above it, requests get a 429. An address may have a
          tenth more connections open, unless it is in C(haproxy_never_banned). Further ones are closed.
        type: int
        default: 1000
      haproxy_uploads_per_source:
        description: Uploads in progress from one address to one service, on each edge host. Further ones get a 429.
        type: int
        default: 100
      haproxy_requests_per_source:
        description: Maximum number of requests from one address in ten seconds. Above it, requests get a 429.
        type: int
        default: 20000
      haproxy_inspections_per_source:
        description: >-
          Maximum number of requests from one address that the rule engine of the WAF inspects in ten seconds. Above it,
          they get a 429, or pass uninspected if the WAF only reports. Does not apply to C(haproxy_never_banned).
        type: int
        default: 1000
      haproxy_request_timeout_ms:
        description: >-
          Maximum time to receive the headers of a request, in milliseconds. On routes with C(retry_posts), the body of
          a POST has the same time again.
        type: int
        default: 5000
      haproxy_body_timeout_ms:
        description: >-
          Maximum time to receive the first 16 kB of a body, in milliseconds. Streams and uploads to buckets have none.
        type: int
        default: 30000
      haproxy_failed_logins_per_source:
        description: Maximum number of failed logins at Keycloak from one address in a minute. 0 for no limit.
        type: int
        default: 60
      haproxy_ban_after:
        description: >-
          Number of requests in a minute that a limit or the WAF refuses, after which their address is banned on all
          edge hosts. 0 for no bans.
        type: int
        default: 200
      haproxy_ban_seconds:
        description: Length of the first ban of an address, of the second, and so on. The last one repeats.
        type: list
        elements: int
        default: [60, 600, 3600, 86400]
      haproxy_never_banned:
        description: Networks that are never banned, by default the hosts, the controllers and the trusted proxies.
        type: list
        elements: str
        default: >-
          {{ [topology_addresses.values() | sort, topology_controller_networks, topology_trusted_proxies] | flatten }}
      haproxy_connect_timeout_ms:
        description: >-
          Maximum time to connect to an app host, including TLS, in milliseconds. Then HAProxy tries another host. A
          busy host may need 100 ms for its part of TLS. Routes with long attempts wait for half of an attempt, but at
          most four times this long.
        type: int
        default: 250
      haproxy_check_interval_ms:
        description: >-
          Time between two health checks of a service on a host, in milliseconds. After a failed check, the next one
          follows within 250 ms. Logins, dashboards and log search are checked a third as often.
        type: int
        default: 1000
      haproxy_slowstart_seconds:
        description: Time after which a host that returned has its full share of requests again, in seconds.
        type: int
        default: 5
      haproxy_requests_per_host:
        description: >-
          Maximum number of open requests from one edge host to one app host, for routes of a service with the same
          timeout and retries. Further requests wait at the edge and go to the first free host. They wait for up to a
          second or, on routes with more than one retry, for up to half the time of all attempts. With
          `haproxy_max_wait_ms`, this applies only to uploads, logins, dashboards and the log search.
        type: int
        default: 40
      haproxy_max_wait_ms:
        description: >-
          While requests wait this many milliseconds in the replicas of a service on most hosts, the edge refuses the
          surplus with 503, reads first. With 0, only `haproxy_requests_per_host` applies.
        type: int
        default: 150
      haproxy_prefer_local:
        description: >-
          An edge host that runs a service sends requests to its own replicas, without TLS, unless they would wait
          there.
        type: bool
        default: true
      haproxy_logged_per_second:
        description: >-
          Above this many requests a second, the edge logs only about this many fast successes, chosen at random. It
          always logs retries, requests of 100 ms or more, those with a sampled trace, and errors other than refusals in
          an overload. 0 logs all requests.
        type: int
        default: 20
      haproxy_silence_ms:
        description: >-
          HAProxy closes a connection to an app host that acknowledges no data for this many milliseconds. Requests on
          it fail unless they may be repeated. Set 1000 if the network between your hosts loses packets.
        type: int
        default: 300
      haproxy_canary_percents:
        description: >-
          Shares of the requests in percent that a deploy or release with C(--canary) gives to the first host with the
          new image, one after the other.
        type: list
        elements: int
        default: [5, 25, 50]
      haproxy_canary_seconds:
        description: >-
          How long each of these shares lasts, in seconds. In total, the host must get at least a hundred requests.
        type: int
        default: 60
