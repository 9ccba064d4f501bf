---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
# Your own certificate for users. If empty, HAProxy uses one of the internal CA.
haproxy_certificate: ""
# Or one that the edge hosts order, share and renew themselves.
haproxy_acme: false
# The same for the host names of routes, each as soon as it leads to the edge.
haproxy_acme_routes: "{{ topology_is_public }}"
haproxy_acme_directory: https://acme-v02.api.letsencrypt.org/directory
haproxy_acme_names: >-
  {{ (topology_services | map(attribute='routes') | flatten
      | selectattr('host', 'defined') | map(attribute='host') | select | list
      + (haproxy_redirects | freehold.platform.edge_redirects).targets | list)
     | freehold.platform.acme_names([topology_url, topology_operators_url],
                                    acme=haproxy_acme, routes=haproxy_acme_routes, dns=haproxy_acme_dns) }}
haproxy_acme_account_secret: ""
# With a DNS provider, the names can be wildcards, and port 80 can stay closed.
haproxy_acme_dns: ""
haproxy_acme_dns_settings: {}
haproxy_acme_dns_seconds: 120
haproxy_hsts_seconds: 31536000
haproxy_hsts_subdomains: false
haproxy_redirects: {}
haproxy_http3: false
haproxy_traced_networks: []
haproxy_logged_per_second: 20
haproxy_prefer_local: true

# Limits. Those for one address only protect against abuse and are high, because many users may share an address.
haproxy_max_connections: 4000
haproxy_max_body_bytes: 10485760
haproxy_connections_per_source: 1000
# A browser sends at most 100 requests at a time.
haproxy_uploads_per_source: 100
haproxy_requests_per_source: 20000
haproxy_inspections_per_source: 1000
haproxy_request_timeout_ms: 5000
haproxy_body_timeout_ms: 30000
# Off by default, because all users have one address behind a proxy that topology_trusted_proxies does not name.
haproxy_failed_logins_per_source: 60
haproxy_ban_after: 200
haproxy_ban_seconds: [60, 600, 3600, 86400]
haproxy_never_banned: >-
  {{ [topology_addresses.values() | sort, topology_controller_networks, topology_trusted_proxies] | flatten }}

# How fast the edge detects failed hosts and stops using them.
haproxy_connect_timeout_ms: 250
haproxy_silence_ms: 300
haproxy_check_interval_ms: 1000
haproxy_slowstart_seconds: 5
# Further requests wait at the edge for a while. Otherwise all of them would open connections to a busy host at once.
haproxy_requests_per_host: 40
# Replaces that limit for services: requests are refused while they would wait this long in all replicas.
haproxy_max_wait_ms: 150
haproxy_canary_percents: [5, 25, 50]
haproxy_canary_seconds: 60
