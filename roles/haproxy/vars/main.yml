---
__haproxy_packages: [acme.sh, curl, haproxy, socat]
# bind9-dnsutils has nsupdate.
__haproxy_dns_packages: [bind9-dnsutils]
__haproxy_socket: /run/haproxy/admin.sock
__haproxy_state: /run/haproxy-server-state
__haproxy_save_state: /usr/local/lib/freehold/save-edge-state
__haproxy_certificate: >-
  {{ '/etc/haproxy/site.pem' if haproxy_certificate else topology_pki_dir ~ '/haproxy.pem' }}
# Whether the edge hosts order a certificate.
__haproxy_acme: >-
  {{ haproxy_acme | bool
     or (haproxy_acme_routes | bool and not haproxy_certificate and haproxy_acme_names | length > 0) }}
# The agent keeps the public certificate here. HAProxy presents the one in `served` to clients that ask for its names,
# and its own to all others.
__haproxy_acme_dir: /var/lib/public-certificate
__haproxy_acme_served: "{{ __haproxy_acme_dir }}/served"
__haproxy_for_users: >-
  crt {{ __haproxy_certificate }}{{ ' crt ' ~ __haproxy_acme_served if __haproxy_acme else '' }}
__haproxy_acme_config: /etc/haproxy/public-certificate.json
__haproxy_acme_program: /usr/local/lib/freehold/public-certificate
__haproxy_acme_metrics: /var/lib/prometheus/node-exporter/public-certificate.prom
__haproxy_acme_unit: /etc/systemd/system/public-certificate.service
# The node exporter's unit that checks the host's other certificates runs this check too.
__haproxy_acme_check: /etc/systemd/system/host-certificates.service.d/public-certificate.conf
__haproxy_dns_provider: >-
  {{ haproxy_acme_dns | trim | lower | regex_replace('^dns_', '') | regex_replace('^hetzner$', 'hetznercloud')
     if __haproxy_acme else '' }}
__haproxy_dns_settings: /etc/haproxy/dns-provider.env
# An authority asks any edge host. So all of them have the same account, and each can answer for the others.
__haproxy_acme_account: "{{ haproxy_acme_account_secret | freehold.platform.acme_account }}"
# Port of the health check for keepalived, on loopback only.
__haproxy_health_port: 8404
# As HAProxy sees it, inside `topology_edge_sockets`.
__haproxy_checks_socket: /checks.sock
# The edge notices only after this many checks that a host refuses new connections.
__haproxy_checks_per_connection: 30
__haproxy_checked_hosts: >-
  {{ (__haproxy_backends | map(attribute='group') + topology_tcp.entries | map(attribute='hosts'))
     | map('extract', groups) | flatten | unique | sort }}
# After a reload, the old process has this long to finish its requests.
__haproxy_old_process_seconds: "{{ 900 if __haproxy_has_standard else 60 }}"
# Open connections of each kind. Port 80 only redirects, so it gets a quarter.
__haproxy_connections:
  users: "{{ haproxy_max_connections | int }}"
  plain: "{{ (haproxy_max_connections | int + 3) // 4 }}"
  tcp: "{{ topology_tcp.entries | map(attribute='connections') | map('int') | sum }}"
  inner: "{{ haproxy_max_connections | int if __haproxy_wafs or __haproxy_caches else 100 }}"
  own: 500
# A tenth more than an address may have requests in progress, so that the first ones above that get their 429.
# Who has opened a connection. A client with IPv6 has a whole network.
__haproxy_connecting: "{{ 'src,ipmask(32,64)' if topology_ipv6 | bool else 'src' }}"
__haproxy_open_per_source:
  users: "{{ (haproxy_connections_per_source | int * 11 + 9) // 10 }}"
  plain: "{{ (haproxy_connections_per_source | int * 11 + 39) // 40 }}"
# To retry a POST, HAProxy must keep its body and headers in one buffer of 16 KiB.
__haproxy_retry_body_bytes: 12288
# HAProxy reserves 1 KiB of that buffer, and needs some bytes for each header. So a full one has more than this.
__haproxy_full_buffer_bytes: 14336
# Timeout of routes for streams (timeout_ms: 0). If a stream sends nothing for this long, its host has failed.
__haproxy_stream_timeout_ms: 60000
# Maximum number of streams on a host, and of requests whose waiting time is watched. Many of them do not mean that a
# host is slow.
__haproxy_streams_per_host: 2000
# On standard routes, a host is dead if it acknowledges nothing for this long. The kernel also counts the time in which
# a replica reads nothing of a large body, so backends that are `long` wait longer.
__haproxy_standard_silence_ms: {usual: 5000, long: 60000}

# A backend may make this many useless retries at once, and gets one back after `cost_ms`.
__haproxy_retry_budget: {retries: 30, cost_ms: 300}
# The host proxy of this host, as HAProxy sees it. Empty if all requests go over the network.
__haproxy_local_socket: "{{ '/host-proxy.sock' if haproxy_prefer_local | bool and __haproxy_has_services else '' }}"
__haproxy_has_services: "{{ __haproxy_backends | selectattr('group', 'in', group_names) | length > 0 }}"
# Requests stay on this host while fewer than `open` of their route are open there, and while it has just answered one
# within `prompt_ms`.
__haproxy_local: {open: 12, prompt_ms: 60}
# A request that takes this long is always logged.
__haproxy_slow_ms: 100
# The limits on open requests of overloaded services. The script changes this map only in HAProxy's memory.
__haproxy_overloads: /etc/haproxy/overloads.map
__haproxy_overload_script: /etc/haproxy/overload.lua

# The canary of each service. A release changes this map only in HAProxy's memory. The file stays empty, so HAProxy
# starts with equal shares.
__haproxy_canaries: /etc/haproxy/canaries.map
__haproxy_canary_program: /usr/local/lib/freehold/edge-canary
__haproxy_canary_config: /etc/haproxy/canary.json
__haproxy_canary_socket: /etc/systemd/system/edge-canary.socket
__haproxy_canary_settings:
  socket: "{{ __haproxy_socket }}"
  map: "{{ __haproxy_canaries }}"
  certificate: "{{ topology_pki_dir }}/haproxy.pem"
  ca_file: "{{ topology_ca_file }}"
  percents: "{{ haproxy_canary_percents }}"
  seconds: "{{ haproxy_canary_seconds | int }}"
__haproxy_canary_files:
  - {agent: releases.edge, dest: "{{ __haproxy_canary_program }}", mode: "0755"}
  - {content: "{{ __haproxy_canary_settings | to_nice_json }}\n", dest: "{{ __haproxy_canary_config }}"}
  - {src: edge-canary.service.j2, dest: /etc/systemd/system/edge-canary.service}
  - {src: edge-canary.socket.j2, dest: "{{ __haproxy_canary_socket }}"}

__haproxy_services: "{{ topology_services | selectattr('kind', 'equalto', 'web') + topology_host_services }}"
__haproxy_routes: "{{ __haproxy_services | freehold.platform.edge_routes }}"
__haproxy_backends: "{{ __haproxy_services | freehold.platform.edge_backends }}"
__haproxy_operators_pages: "{{ topology_host_services | map(attribute='name') | select('in', ['grafana', 'logs']) }}"
__haproxy_has_standard: "{{ __haproxy_backends | selectattr('standard') | length > 0 }}"
__haproxy_has_grpc: "{{ __haproxy_backends | selectattr('grpc') | length > 0 }}"
__haproxy_bans: "{{ haproxy_ban_after | int > 0 }}"
__haproxy_is_checked: "{{ topology_dns_zone | length > 0 or topology_trusted_proxies | length > 0 }}"
__haproxy_peers_port: "{{ topology_ports.haproxy_peers | default(8407) }}"
# Keycloak answers a wrong password in its form with 200, and a right one with a redirect.
__haproxy_login_limits: >-
  {{ [{'max': haproxy_failed_logins_per_source, 'count': 'failed_logins', 'method': 'POST'}]
     | product([{'path': topology_issuer | urlsplit('path') ~ '/login-actions/authenticate', 'statuses': [200]},
                {'path': topology_issuer | urlsplit('path') ~ '/protocol/openid-connect/token',
                 'statuses': [400, 401]}])
     | map('combine') if haproxy_failed_logins_per_source | int > 0 else [] }}
__haproxy_all_limits: >-
  {{ (topology_services + [{'name': 'identity', 'routes': [{}], 'limits': __haproxy_login_limits}])
     | freehold.platform.edge_limits }}
__haproxy_limits: "{{ __haproxy_all_limits.limits }}"
# Counts open connections, and the one before it uploads. Counters 0 to 3 are for requests and bans, and those in
# between for the limits of services.
__haproxy_last_counter: "{{ 5 + (__haproxy_limits | map(attribute='number') + [0]) | max }}"
__haproxy_caches: "{{ topology_services | freehold.platform.uses_cache(topology_cached_buckets) }}"
__haproxy_wafs: >-
  {{ topology_services | freehold.platform.wafs | rejectattr('problems')
     | map('freehold.platform.with_shapes', inventory_dir) }}
# Longer than all attempts of any request together, so that the timeouts of its route apply.
__haproxy_inner_timeout_ms: >-
  {{ __haproxy_backends | freehold.platform.longest_request_ms(__haproxy_stream_timeout_ms) + 10000 }}
__haproxy_buckets: >-
  {{ topology_all_buckets | rejectattr('name', 'in', topology_needs.volume_buckets) if topology_storage_hosts else [] }}

__haproxy_ciphers:
  - ECDHE-ECDSA-AES128-GCM-SHA256
  - ECDHE-RSA-AES128-GCM-SHA256
  - ECDHE-ECDSA-AES256-GCM-SHA384
  - ECDHE-RSA-AES256-GCM-SHA384
  - ECDHE-ECDSA-CHACHA20-POLY1305
  - ECDHE-RSA-CHACHA20-POLY1305
__haproxy_ciphersuites: [TLS_AES_128_GCM_SHA256, TLS_AES_256_GCM_SHA384, TLS_CHACHA20_POLY1305_SHA256]

# Requests that are not valid HTTP, or never end their headers, get a text of HAProxy's parser instead.
__haproxy_errors:
  - {status: 400, title: Bad Request, detail: The request is not valid HTTP.}
  - {status: 403, title: Forbidden, detail: The edge refuses this request.}
  - {status: 404, title: Not Found, detail: No service answers at this address.}
  - {status: 408, title: Request Timeout, detail: The request did not arrive in time.}
  - {status: 413, title: Content Too Large, detail: The request body is too large for this address.}
  - {status: 429, title: Too Many Requests, detail: Too many requests or connections. Try again later.}
  - {status: 500, title: Internal Server Error, detail: The edge could not process the request.}
  - {status: 502, title: Bad Gateway, detail: The service sent an invalid response.}
  - {status: 503, title: Service Unavailable, detail: No host can handle the request at the moment., retry_after: 1}
  - {status: 504, title: Gateway Timeout, detail: The service did not answer in time.}

# Fields of a log line. The path has no query string, which may contain a login code or a search.
__haproxy_log_fields: >-
  %(trace_id)[var(txn.trace)] %(sampled)[var(txn.sampled)] %(request_id)ID %(client)ci %(frontend)f %(backend)b
  %(server)s %(method)HM %(path)HPO %(version)HV %(status)ST %(bytes)B %(ended)tsc %(retries)rc %(request_ms)TR
  %(queue_ms)Tw %(connect_ms)Tc %(response_ms)Tr %(total_ms)Ta %(under_way)bc
__haproxy_sampled_of: 100000

__haproxy_files: >-
  {{ __haproxy_problem_files + __haproxy_site_files
     + [{'content': '', 'dest': __haproxy_canaries, 'group': 'haproxy', 'mode': '0640'},
        {'content': '', 'dest': __haproxy_overloads, 'group': 'haproxy', 'mode': '0640'},
        {'copy': 'overload.lua', 'dest': __haproxy_overload_script},
        {'src': 'haproxy.cfg.j2', 'dest': '/etc/haproxy/haproxy.cfg', 'group': 'haproxy', 'mode': '0640',
         'validate': 'haproxy -c -f %s'}] }}
__haproxy_problem_files: >-
  {%- set files = [] -%}
  {%- for problem in __haproxy_errors -%}
  {%- set _ = files.append({'src': 'problem.json.j2', 'dest': '/etc/haproxy/problems/' ~ problem.status ~ '.json',
                            'vars': {'problem': problem}}) -%}
  {%- endfor -%}
  {{ files }}
# The file is read on the controller. On the host, only root and HAProxy can read it.
__haproxy_site_files: >-
  {{ [{'content': lookup('ansible.builtin.file', haproxy_certificate, rstrip=false), 'dest': '/etc/haproxy/site.pem',
       'group': 'haproxy', 'mode': '0640', 'secret': true}] if haproxy_certificate else [] }}

__haproxy_acme_dirs:
  - {path: "{{ __haproxy_acme_dir }}", owner: haproxy, mode: "0700"}
  - {path: "{{ __haproxy_acme_served }}", owner: haproxy, mode: "0700"}
  - {path: "{{ __haproxy_acme_dir }}/dns", owner: haproxy, mode: "0700"}
__haproxy_acme_peers: "{{ groups['edge'] | reject('eq', inventory_hostname) | sort }}"
__haproxy_acme_settings:
  directory: "{{ haproxy_acme_directory }}"
  names: "{{ haproxy_acme_names | unique }}"
  thumbprint: "{{ __haproxy_acme_account.thumbprint }}"
  dns_provider: "{{ __haproxy_dns_provider }}"
  dns_seconds: "{{ haproxy_acme_dns_seconds | int }}"
  folder: "{{ __haproxy_acme_dir }}"
  admin_socket: "{{ __haproxy_socket }}"
  https_port: "{{ topology_ports.https | int }}"
  address: "{{ topology_addresses[inventory_hostname] }}"
  port: "{{ topology_ports.public_certificate | default(8408) | int }}"
  peers: >-
    {{ dict(__haproxy_acme_peers | product([topology_domain]) | map('join', '.')
            | zip(__haproxy_acme_peers | map('extract', topology_addresses))) }}
  internal_certificate: "{{ topology_pki_dir }}/haproxy.pem"
  internal_authority: "{{ topology_ca_file }}"
  check_seconds: 30
  # Let's Encrypt allows five failed validations an hour, and pauses a name after long runs of more than one a day.
  retry_seconds: [120, 600, 1800, 3600, 10800]
  unchecked_seconds: 86400
  partial: "{{ haproxy_acme_routes | bool }}"
__haproxy_acme_files:
  - {agent: public_certificate.program, dest: "{{ __haproxy_acme_program }}", mode: "0755"}
  - {content: "{{ __haproxy_acme_settings | to_nice_json }}\n", dest: "{{ __haproxy_acme_config }}"}
  - {content: "{{ __haproxy_acme_account.key }}", dest: "{{ __haproxy_acme_dir }}/account.pem", owner: haproxy,
     mode: "0600", secret: true}
  - {src: public-certificate.service.j2, dest: "{{ __haproxy_acme_unit }}"}
  - {src: public-certificate-check.conf.j2, dest: "{{ __haproxy_acme_check }}"}
__haproxy_dns_files:
  - {src: dns-provider.env.j2, dest: "{{ __haproxy_dns_settings }}", mode: "0600", secret: true}
  - {agent: hetzner.dns, dest: /usr/local/lib/freehold/hetzner-dns, mode: "0755"}
  - {copy: dns_hetznercloud.sh, dest: "{{ __haproxy_acme_dir }}/dns/dns_hetznercloud.sh"}
# From releases in which each host ordered its own certificate.
__haproxy_acme_obsolete:
  - /etc/haproxy/dehydrated
  - /etc/haproxy/dehydrated-names
  - /etc/systemd/system/public-certificate.timer
  - /usr/local/lib/freehold/request-by-dns
  - /usr/local/lib/freehold/serve-certificate
# If a host has one of these, it has used haproxy_acme.
__haproxy_acme_signs: ["{{ __haproxy_acme_config }}", /etc/haproxy/dehydrated]
__haproxy_acme_absent: >-
  {{ __haproxy_acme_obsolete + ([] if __haproxy_dns_provider else [__haproxy_dns_settings])
     + ([] if __haproxy_acme
        else [__haproxy_acme_unit, __haproxy_acme_check, __haproxy_acme_metrics]) }}
__haproxy_dns_providers: >-
  {{ (__haproxy_dns_found.files | map(attribute='path') | map('regex_replace', '^.*/dns_|[.]sh$', '')
      + ['hetznercloud']) | unique | sort }}
__haproxy_dns_rules:
  - that: __haproxy_dns_provider in __haproxy_dns_providers
    msg: >-
      haproxy_acme_dns must be a provider that Debian's acme.sh has (it is {{ haproxy_acme_dns }}). These are:
      {{ __haproxy_dns_providers | join(', ') }}.

__haproxy_redirects: "{{ haproxy_redirects | freehold.platform.edge_redirects }}"
# Published ports that a program has on loopback.
__haproxy_used_ports: >-
  {{ (topology_stores + topology_host_services) | map('dict2items') | flatten
     | selectattr('key', 'in', ['port', 'health_port', 'metrics_port']) | map(attribute='value') | map('string')
     | intersect(topology_tcp.entries | map(attribute='port')) | sort }}
__haproxy_bad_names: >-
  {{ haproxy_acme_names | reject('match', ('([*][.])?' if __haproxy_dns_provider else '') ~ __haproxy_dns_name) }}
__haproxy_bad_networks: "{{ haproxy_never_banned | freehold.platform.not_networks }}"
__haproxy_route_refusals: >-
  {{ __haproxy_services | freehold.platform.edge_refusals(groups, haproxy_connect_timeout_ms) }}
__haproxy_rules:
  - that: __haproxy_all_limits.problems | length == 0
    msg: "services: {{ __haproxy_all_limits.problems | join('. ') }}."
  - that: not __haproxy_bans or __haproxy_bad_networks | length == 0
    msg: >-
      haproxy_never_banned must have networks such as 192.0.2.0/24 (it has
      {{ __haproxy_bad_networks | unique | join(', ') }}).
  - that: topology_trusted_proxies | select('search', '/0$') | length == 0
    msg: >-
      topology_trusted_proxies must have only the networks of your proxies (it has every address). Otherwise each client
      can choose its address.
  - that: haproxy_ban_seconds | length > 0 and haproxy_ban_seconds | map('int') | reject('in', range(1, 1209601)) == []
    msg: >-
      haproxy_ban_seconds must be a list of times from 1 to 1209600, which is two weeks (it is
      {{ haproxy_ban_seconds | join(', ') }}).
  - that: haproxy_uploads_per_source >= 1
    msg: "haproxy_uploads_per_source must be at least 1 (it is {{ haproxy_uploads_per_source }})."
  - that: haproxy_inspections_per_source >= 1
    msg: "haproxy_inspections_per_source must be at least 1 (it is {{ haproxy_inspections_per_source }})."
  - that: haproxy_max_wait_ms == 0 or 50 <= haproxy_max_wait_ms < haproxy_check_interval_ms
    msg: >-
      haproxy_max_wait_ms must be 0, or at least 50 and less than haproxy_check_interval_ms (it is
      {{ haproxy_max_wait_ms }}).
  - that: haproxy_logged_per_second >= 0
    msg: "haproxy_logged_per_second must be 0 for all requests, or more (it is {{ haproxy_logged_per_second }})."
  - that: haproxy_body_timeout_ms >= 1000
    msg: "haproxy_body_timeout_ms must be at least 1000 (it is {{ haproxy_body_timeout_ms }})."
  - that: haproxy_certificate == '' or haproxy_certificate is file
    msg: >-
      haproxy_certificate must be a PEM file on the controller, with private key, certificate and chain
      ({{ haproxy_certificate }} is not a file). Leave it empty to use a certificate of the internal CA.
  - that: not (__haproxy_acme and haproxy_certificate)
    msg: >-
      haproxy_acme and haproxy_certificate are both set. Choose one: haproxy_acme requests a certificate,
      haproxy_certificate is your own.
  - that: topology_tcp.problems | length == 0
    msg: "Published ports: {{ topology_tcp.problems | join('. ') }}."
  - that: not topology_tcp.entries or __haproxy_used_ports | length == 0
    msg: "Published ports: choose another port than {{ __haproxy_used_ports | join(', ') }}, which is in use."
  - that: __haproxy_redirects.problems | length == 0
    msg: "haproxy_redirects: {{ __haproxy_redirects.problems | join('. ') }}."
  # With haproxy_acme_routes, a name such as app.internal is not ordered. Your own authority may have certified it.
  - that: >-
      'haproxy_acme_routes' in hostvars[inventory_hostname] or 'letsencrypt.org' in haproxy_acme_directory
      or not (haproxy_acme | bool and haproxy_acme_routes | bool)
      or topology_services | map(attribute='routes') | flatten | map(attribute='host', default='') | select
         | freehold.platform.acme_names([], acme=false, routes=false, dns='')
         | reject('in', haproxy_acme_names) | select('search', '[.](arpa|internal|local|localhost|test)$') | length == 0
    msg: >-
      By default, the edge orders certificates only for names of the public DNS, and a route has a private name. Add
      `haproxy_acme_routes: false` to get its certificate from {{ haproxy_acme_directory }}, or set it to true.
  - that: >-
      __haproxy_dns_provider is match('[a-z0-9_]*$')
      and (__haproxy_acme or haproxy_acme_routes | bool or not haproxy_acme_dns)
    msg: >-
      haproxy_acme_dns must be a provider of acme.sh such as hetzner (it is {{ haproxy_acme_dns }}), and haproxy_acme
      must be true.
  - that: >-
      haproxy_acme_dns_settings | map('string') | reject('match', '[A-Za-z_][A-Za-z0-9_]*$') | length == 0
      and haproxy_acme_dns_settings.values() | map('string') | map('trim') | select('search', '[\t\n\r]') | length == 0
    msg: haproxy_acme_dns_settings must have names of environment variables, each with one line of text.
  - that: not __haproxy_acme or __haproxy_bad_names | length == 0
    msg: >-
      haproxy_acme: a public authority certifies only names in the public DNS, such as shop.example.com (not
      {{ __haproxy_bad_names | join(', ') }}). Set topology_url to https:// and such a name, or correct
      haproxy_acme_names. Names with * need haproxy_acme_dns.
  - that: not __haproxy_acme or haproxy_acme_account_secret | length > 0
    msg: >-
      haproxy_acme needs haproxy_acme_account_secret. `freehold secrets` prints a new one for your vault.
  - that: not __haproxy_acme or haproxy_acme_directory is match('https://[^\s]+$')
    msg: >-
      haproxy_acme_directory must be the https address of an ACME directory (it is '{{ haproxy_acme_directory }}').
  - that: haproxy_canary_percents | reject('in', range(1, 100)) | length == 0 and haproxy_canary_percents | length > 0
    msg: >-
      haproxy_canary_percents must be a list of shares from 1 to 99, such as 5, 25, 50 (it is
      {{ haproxy_canary_percents | join(', ') }}).
  - that: haproxy_canary_seconds >= 5
    msg: "haproxy_canary_seconds must be at least 5 (it is {{ haproxy_canary_seconds }})."
  - that: topology_traces_ratio | float >= 0 and topology_traces_ratio | float <= 1
    msg: >-
      topology_traces_ratio must be between 0 and 1 (it is {{ topology_traces_ratio }}).
  - that: haproxy_traced_networks | reject('match', '[0-9A-Fa-f.:]+(/[0-9]{1,3})?$') | length == 0
    msg: >-
      haproxy_traced_networks must be a list of networks such as 192.0.2.0/24 (not {{ haproxy_traced_networks |
      reject('match', '[0-9A-Fa-f.:]+(/[0-9]{1,3})?$') | join(', ') }}).
  - that: __haproxy_route_refusals | length == 0
    msg: "{{ __haproxy_route_refusals | join('\n') }}"
  - that: haproxy_check_interval_ms >= 100
    msg: >-
      haproxy_check_interval_ms must be at least 100 (it is {{ haproxy_check_interval_ms }}). More frequent checks cost
      more than they help. 1000 is usual.
__haproxy_dns_name: '([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$'
