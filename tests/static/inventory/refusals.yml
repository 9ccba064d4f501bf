---
# What the roles' preflight refuses: variables that would spoil a working system, and words that the answer must have.
# `facts` are what the host would say of itself.
base:
  - change: {needs: {mysql: {}, postgres: {extension: [citext], connections: 0}, bucket: true}}
    says: ["`needs` of orders-api can have postgres, valkey, rabbitmq, bucket, login, mail, encryption (it has mysql)",
           "(it has extension)",
           "`needs.postgres.connections` of orders-api must be a number from 1 to 9999 (it is 0)",
           "`needs.bucket` of orders-api must be a mapping"]
  - change: {needs: {postgres: {}}}
    vars: {needs_secret: ""}
    says: [needs_secret is empty, vault.yml]
  - change: {needs: {mail: {}, bucket: {from: s3, public: true}}}
    vars: {external: {s3: {url: "https://s3.example.com"}}}
    says: ["uses `external.mail`, which is missing", "`external.s3` lacks bucket, access_key, secret_key",
           "`needs.bucket.public` of orders-api has no effect with `from`"]
  - vars: {topology_operators: [{name: ada, role: admin, email: ada@example.com}]}
    says: ["topology_operators: `role` of ada must be one of read, operate, administer (it is admin)"]
  - vars: {topology_deploy_keys: [{name: shop, project: shop}], topology_deploy_networks: [ci.example.com]}
    says: ["topology_deploy_keys: `public_key` of shop must be one line",
           "topology_deploy_networks must have IPv4 networks such as 203.0.113.10/32 (it has ci.example.com)"]
  - vars: {sample_shop_enabled: false, services: [{name: orders-api, image: "registry.example.com/orders:1"}]}
    says: ["sample_shop_enabled is false, but `services` has the sample shop", Remove its entries]
  - vars: {memory_mb: 128}
    says: [memory_mb of data1 must be at least 256 (it is 128)]
  - facts: {distribution: Ubuntu, distribution_version: "24.04"}
    says: [data1 runs Ubuntu 24.04, Debian 13]
  - facts: {distribution_major_version: "12", distribution_version: "12.11"}
    says: [data1 runs Debian 12.11]
  - facts: {architecture: aarch64}
    vars: {group_names: [grafana, identity, jaeger, logs, ops]}
    change: {needs: {encryption: {}}}
    says: [topology_architecture of data1 must be aarch64, "these groups: grafana, jaeger, logs, identity"]
  - facts: {architecture: riscv64}
    vars: {group_names: [jaeger, ops], topology_architecture: riscv64}
    says: ["data1 is riscv64, but the programs of these groups need x86_64 or aarch64: jaeger"]
  - facts: {memtotal_mb: 1000}
    says: ["memory_mb of data1 is 1792, but the host has 1000 MB"]
  - facts: {mounts: [{mount: /, size_available: 1000000}]}
    says: [data1 has less than 1024 MB free on /]
  - vars: {__base_name: "7"}
    says: ["7: the names of PostgreSQL's and RabbitMQ's hosts must be words"]
  - vars: {__base_name: "{{ 'a' * 65 }}"}
    says: [must have at most 64 characters]
  - vars: {__base_name: dätä}
    says: ["dätä: the name of a host must have", all ASCII]
  - vars: {__base_oldest_ansible: "99.1"}
    says: [ansible-core must be 99.1 or newer, docs/start/servers.md#get-the-command]
  - vars: {address: "2001:db8::49"}
    says: [address of data1 must be an IPv4 address, "2001:db8::49", IPv6]
  - vars: {address: data1.example.com}
    says: [address of data1 must be an IPv4 address, data1.example.com]
  - vars: {address: 192.0.2.49/24}
    says: [address of data1 must be an IPv4 address, 192.0.2.49/24]
  - vars: {base_apt_sources: [{url: example.org, suite: a b, key: secret, packages: [a b]}]}
    says: [url must be an address, suite must be one word, key must be the text, a package must be NAME]
  - vars: {base_ntp_servers: ntp.example.com}
    says: [base_ntp_servers must be a list, "[ntp.example.com]"]
topology:
  - vars: {topology_dns_seconds: null}
    says: [topology_dns_seconds, unable to convert to int]
  - vars: {topology_controller_networks: 203.0.113.10/32}
    says: [topology_controller_networks must be a list, "[203.0.113.10/32]"]
  - vars: {topology_access: [{from: [any], to: edge, ports: 8080, why: test}]}
    says: [topology_access.ports must be a list, "[8080]"]
  - change: {command: serve}
    says: [services.command must be a list, "[serve]"]
  - change: {replica: 2, routes: [{path: /, timeout: 5}], scaling: {min: 1, max: 2}}
    says: ["services: orders-api can have name, image,", (it has replica), "`routes` of orders-api can have path,",
           "`scaling.metrics` of orders-api is missing"]
pki:
  - vars: {topology_state_dir: ""}
    says: [topology_state_dir is empty]
  - vars: {topology_certificate_renew_days: 90}
    says: ["topology_certificate_renew_days must be less than topology_certificate_days, 90 (it is 90)"]
  - vars: {topology_certificate_renew_days: 0}
    says: ["topology_certificate_renew_days must be more than 0 (it is 0)"]
firewall:
  - change: {egress: ["192.0.2.49:6432", "10.89.2.0/25:80", "192.0.0.0/16:80"]}
    says: ["`egress` cannot open a port of the platform's hosts",
           "(orders-api has 192.0.2.49:6432, orders-api has 10.89.2.0/25:80)"]
  - vars: {topology_trusted_proxies: [cdn.example.com]}
    says: [topology_trusted_proxies must have networks, (it has cdn.example.com)]
  - vars: {topology_controller_networks: [203.0.113.10, "2001:db8::/64", 203.0.113.0/33]}
    says: [topology_controller_networks must have IPv4 networks, "(it has 2001:db8::/64, 203.0.113.0/33)"]
  - vars: {topology_tier_networks: {edge: 192.0.2.16/28}}
    says: [topology_tier_networks must have a list, (it has 192.0.2.16/28)]
  - vars: {topology_tier_networks: {edge: [192.0.2.16/28, office]}}
    says: [topology_tier_networks must have a list, (it has office)]
  - vars: {topology_controller_networks: [], topology_ssh_from_anywhere: false}
    says: [topology_controller_networks is empty]
  - vars: {topology_controller_networks: [10.89.10.0/24, 10.89.2.7/32]}
    says: ["10.89.2.7/32 is in a network of a service", topology_service_network_prefix]
  - vars: {topology_access: [{from: [moon], to: edge, ports: [443], why: test}]}
    says: ["topology_access: `from` must name edge, app", (not moon)]
  - vars: {topology_access: [{from: [any], to: nobody, ports: [443], why: test}]}
    says: ["topology_access: `to` must name a group of the inventory (not nobody)"]
fleet:
  - vars: {fleet_provider: heaven}
    says: [fleet_provider must be aws or lab (it is 'heaven')]
  - vars: {fleet_memory_mb: 64}
    says: [fleet_memory_mb must be at least 128 (it is 64)]
  - vars: {fleet_cpus: 0}
    says: [fleet_cpus must be more than 0 (it is 0)]
  - vars: {fleet_volumes: [{name: a, size_mb: 64, paths: [/a]}, {name: a, size_mb: 64, paths: [/b]}]}
    says: ["fleet_volumes: names must be unique (they are a, a)"]
  - vars: {fleet_volumes: [{name: A_B, size_mb: 64, paths: [/a]}]}
    says: ["fleet_volumes: names must have 1 to 16", (they are A_B)]
  - vars: {fleet_volumes: [{name: a, size_mb: 63, paths: [/a]}]}
    says: ["fleet_volumes: size_mb must be at least 64 (it is 63)"]
  - vars: {fleet_volumes: [{name: a, size_mb: 64, paths: [a/]}]}
    says: ["fleet_volumes: paths must be absolute and not end with a slash (they are a/)"]
  - vars: {fleet_volumes: [{name: a, size_mb: 64, paths: [/a]}, {name: b, size_mb: 64, paths: [/a]}]}
    says: ["fleet_volumes: paths must be unique (they are /a, /a)"]
  - vars: {fleet_provider: aws, fleet_tier: edge}
    says: ["aws_second_address of data1 must be a free address in its subnet (it is '')"]
  - vars: {fleet_provider: aws, fleet_tier: edge, fleet_aws_second_address: "{{ topology_vip }}"}
    says: [aws_second_address of data1 must be an unused address, like topology_vip]
  - vars:
      fleet_provider: aws
      fleet_tier: edge
      fleet_aws_second_address: 10.40.12.18
      fleet_aws_zones: {a: eu-central-1a, b: eu-central-1b, c: eu-central-1c}
      topology_tier_networks: {edge: [10.40.0.0/20]}
    says: ["aws_second_address: data1 must have an address from 10.40.", (it has 10.40.12.18)]
etcd:
  - vars:
      etcd_root_password: "{{ 'a' * 72 }}"
      patroni_etcd_password: "{{ 'a' * 73 }}"
      etcd_deploy_password: "{{ 'ä' * 37 }}"
    says: ["at most 72 bytes (too long: patroni, deploy)"]
  - vars: {etcd_root_password: ""}
    says: [etcd_root_password is empty, freehold up, vault.yml]
  - vars: {etcd_election_ms: 200, etcd_heartbeat_ms: 100}
    says: ["etcd_election_ms must be at least 500, five times etcd_heartbeat_ms (it is 200)"]
  - vars: {etcd_users: [{name: deploy, password: "", role: deploy, prefixes: []}]}
    says: ["etcd_users: no password for deploy"]
patroni:
  - vars: {patroni_quotas_mb: {orders: 10GB}, patroni_default_quota_mb: -1}
    says: ["must have numbers, 0 or more (they have 10GB, -1)"]
  - change: {needs: {postgres: {name: keycloak, connections: 50}}}
    vars: {patroni_max_connections: 100}
    says: ["`needs.postgres` of orders-api uses the name keycloak, and so does patroni_databases",
           patroni_max_connections must be at least 113 for the databases of all services (it is 100)]
  - vars: {patroni_rewind_password: pa$$word}
    says: [patroni_rewind_password must not contain $$]
  - vars: {patroni_replication_password: ""}
    says: [patroni_replication_password is empty]
  - vars: {patroni_rewind_password: ""}
    says: [patroni_rewind_password is empty]
  - vars: {patroni_etcd_password: ""}
    says: [patroni_etcd_password is empty]
  - vars: {topology_postgres_version: 16}
    says: [topology_postgres_version must be at least 17 (it is 16)]
  - vars: {patroni_ttl: 15}
    says: [patroni_ttl must be at least 20 (it is 15)]
  - vars: {patroni_retry_timeout: 12}
    says: ["patroni_loop_wait + 2 * patroni_retry_timeout must be at most patroni_ttl, 20 (it is 26)"]
  - vars: {patroni_memory_percent: 95}
    says: [patroni_memory_percent must be between 5 and 80 (it is 95)]
pgbouncer:
  - change: {needs: {postgres: {connections: 100}}}
    says: [pgbouncer_max_database_connections must be at least 103 (it is 60)]
  - vars: {pgbouncer_max_client_connections: 1000000}
    says: [pgbouncer_max_client_connections is too high (1000000)]
  - vars: {pgbouncer_max_database_connections: 1, pgbouncer_pool_size: 20}
    says: ["pgbouncer_max_database_connections must be at least pgbouncer_pool_size, 20 (it is 1)"]
valkey:
  - change: {needs: {valkey: {cluster: true, name: orders}}}
    says: ["`needs.valkey` of orders-api uses the name orders, and so does valkey_users"]
  - change: {needs: {valkey: {memory_mb: 100000}}}
    vars: {topology_access: []}
    says: ["the Valkeys of `needs` can take 100024 MB on data1", topology_access must open the 200 ports]
  - change: {needs: {valkey: {}}}
    vars: {topology_valkey_hosts: [data1, data2]}
    says: [topology_valkey_hosts must have at least 3 hosts]
  - vars: {valkey_admin_password: ""}
    says: [valkey_admin_password, is empty]
  - vars: {valkey_cache_memory_mb: 100000}
    says: [valkey_cache_memory_mb]
  - vars: {valkey_users: [{name: shop, password: x, key_patterns: ["*"]}]}
    says: [valkey_users, "the pattern *"]
rabbitmq:
  - vars: {rabbitmq_queue_quota_mb: -1}
    says: [rabbitmq_max_queues must be 0 or more (they are -1 and 100)]
  - change: {needs: {rabbitmq: {name: admin}}}
    says: ["`needs.rabbitmq` of orders-api uses the name admin, and so does RabbitMQ"]
  - vars: {rabbitmq_erlang_cookie: Plätzchen}
    says: [rabbitmq_erlang_cookie must have, all ASCII]
  - vars: {rabbitmq_erlang_cookie: ""}
    says: [rabbitmq_erlang_cookie, is empty]
  - vars: {rabbitmq_memory_mb: 100}
    says: [rabbitmq_memory_mb must be at least 192 (it is 100 on data1)]
keycloak:
  - change: {needs: {login: {name: smoke}}}
    says: ["`needs.login` of orders-api uses the name smoke, and so does keycloak_machines"]
  - change: {needs: {login: {name: orders}}}
    says: ["`needs.login` of orders-api uses the name orders, and so does an audience of keycloak_client_scopes"]
  - vars: {keycloak_admin_secret: ""}
    says: [keycloak_admin_secret is empty, freehold up, vault.yml]
  - vars: {keycloak_database_password: ""}
    says: [keycloak_database_password is empty]
  - vars: {keycloak_smoke_secret: ""}
    says: ["keycloak_machines: `secret` is empty for smoke", keycloak_NAME_secret]
  - vars: {topology_issuer: "http://shop.example.com/auth/realms/shop"}
    says: ["(it is http://shop.example.com/auth/realms/shop)", topology_url]
  - vars: {topology_issuer: "https://shop.example.com/auth/realms/master"}
    says: [and a realm other than master]
  - vars: {keycloak_access_token_seconds: 86400}
    says: ["keycloak_access_token_seconds must be between 60 and 3600 (it is 86400)"]
  - vars: {keycloak_refresh_token_retries: -1}
    says: ["keycloak_refresh_token_retries must be 0 or more (it is -1)"]
  - vars: {keycloak_heap_mb: 100000}
    says: [keycloak_heap_mb must be between 128 and, minus 300 (it is 100000)]
  - vars: {keycloak_sign_up_roles: [king]}
    says: [king is missing in keycloak_roles]
  - vars: {keycloak_machines: [{name: shop, secret: x, scopes: [moon]}]}
    says: ["keycloak_machines, keycloak_browsers: the scope moon is missing in keycloak_client_scopes"]
  - vars: {orders_oidc_client_secret: ""}
    says: ["keycloak_browsers: `secret` is empty for orders-web", freehold up, vault.yml]
  - vars: {keycloak_browsers: [{name: shop, secret: x, redirect_uris: ["https://shop.example.com/*"]}]}
    says: ["keycloak_browsers: redirect_uris must have the form https://NAME/PATH (not https://shop.example.com/*)"]
  - vars: {keycloak_browsers: [{name: smoke, secret: x, redirect_uris: ["https://shop.example.com/back"]}]}
    says: ["keycloak_machines, keycloak_browsers: names must be unique"]
registry:
  - change: {archive: /nowhere, image: "orders@sha256:{{ 'a' * 64 }}"}
    says: ["services: the archive /nowhere does not exist on the controller"]
podman: []
host_proxy:
  - change: {needs: {rabbitmq: {}, valkey: {}}}
    vars: {topology_ports: {amqps: 5671, postgres_read_write: 15432, postgres_read_only: 15433, identity: 15480}}
    says: ["topology_ports must have `amqps_out: 15471`", "topology_ports must have `valkey_out: 15479`"]
  - change: {egress: [storage]}
    vars: {swift_secret: ""}
    says: ["a service has the egress storage, needs a bucket or has a volume", Set swift_secret]
  - change: {name: identity}
    says: ["services: the platform uses the name identity for its own pages"]
  - vars: {topology_operators_url: "{{ topology_url }}"}
    says: ["With the name of the site, it must have the port 7443"]
  - vars: {topology_operators_url: "https://ops.example.com/"}
    says: [topology_operators_url must be an address such as, "(it is https://ops.example.com/)"]
  - vars: {host_proxy_replica_slots: 12}
    says: [host_proxy_replica_slots must be between 1 and 9 (it is 12)]
service:
  - change: {needs: [postgres]}
    says: ["`needs` of orders-api must be a mapping such as {postgres: {}}"]
  - change: {needs: {postgres: {}}, settings: {DATABASE_URL: "postgresql://elsewhere"}}
    says: ["`needs.postgres` of orders-api sets DATABASE_URL, and so does its `settings`"]
  - change: {image: "orders:latest", archive: ""}
    says: ["services: `image` of orders-api must have the form REGISTRY/REPOSITORY:TAG", (it is orders:latest)]
  - change: {kind: worker, routes: [], health: "", port: 0}
    says: ["services: ports must be between 1 and 65535", Only a worker without `health` and `metrics` needs none]
  - change: {writable: [/var/../proc], aliases: {postgres: [db]}, settings: {DB: "{needs.postgres.host}"}}
    says:
      - "`writable` of orders-api must list folders"
      - "`aliases` of orders-api must be for postgres or valkey of its `needs`"
      - the setting DB of orders-api has {needs.postgres.host}
  - change: {volumes: ["Data:/data"]}
    says: ["`volumes` of orders-api must be a list such as"]
  - change: {volumes: ["data:/data/"], writable: [/data], hosts: app, needs: {bucket: {name: volume-data}}}
    says:
      - "`volumes` of orders-api has /data, which is already"
      - uses the name volume-data, but names that start with volume- are for the backups of volumes
      - "`hosts` of orders-api must be a group with one app host"
  - change: {schedules: [{name: report, cron: 0 24 * * *, command: [date]}]}
    says: ["`cron` of the schedule report of orders-api is 0 24 * * *, but its hour must have numbers from 0 to 23"]
  - change: {schedules: [{name: report, cron: "@daily", command: [date]}]}
    vars: {etcd_users: []}
    says: [etcd_users lacks the user schedules]
  - change: {singleton: true}
    vars: {etcd_users: []}
    says: [etcd_users lacks the user singletons, "`singleton` of orders-api means one replica"]
  - change: {calls: [nobody], after: [orders-api]}
    says:
      - "`calls` of orders-api must name services (it has nobody)"
      - "`after` must not form a circle (it is orders-api after orders-api)"
  - change: {secrets: [no_such_secret]}
    says: [the secret no_such_secret is unknown or empty]
  - vars: {orders_hmac_key: ""}
    says: [the secret orders_hmac_key is unknown or empty, freehold up, vault.yml]
  - vars: {orders_field_key: ""}
    says: [the secret orders_field_key is unknown or empty, freehold up, vault.yml]
  - change: {egress: [moon]}
    says: ["services: the egress moon is unknown"]
  - change: {hosts: nobody}
    says: ["services: `hosts` must be a group of the inventory (it is nobody)"]
  - change: {number: 2}
    says: ["services: numbers must be unique"]
  - change: {number: 201}
    says: ["services: numbers must be between 1 and 200 (they are 201"]
  - change: {name: orders-worker}
    says: ["services: names must be unique"]
  - change: {name: Orders API}
    says: ["services: invalid name Orders API"]
  - change: {health: readyz}
    says: ["services: `health` of orders-api must be a path such as /readyz (it is readyz)"]
  - change: {replicas: 99}
    says: ["services: `replicas` of orders-api must be between 0 and 9 (it is 99)"]
  - change: {memory_mb: 100000}
    says: ["services: the replicas on app1 may take"]
  - change: {scaling: {min: 0, max: 2, metrics: [{name: cpu, target: 0.7}]}}
    says: ["services: `scaling.min` must be at least 1 (it is 0)"]
  - change: {scaling: {min: 3, max: 2, metrics: [{name: cpu, target: 0.7}]}}
    says: ["services: `scaling.max` of orders-api must be at least its `scaling.min`"]
  - change: {scaling: {min: 1, max: 99, metrics: [{name: cpu, target: 0.7}]}}
    says: ["services: `scaling.max` of orders-api needs more than 9 replicas on a host", add hosts]
  - change: {scaling: {min: 1, max: 2, metrics: []}}
    says: ["services: `scaling.metrics` of orders-api is empty"]
  - change: {scaling: {min: 1, max: 2, metrics: [{name: memory, target: 0.7}]}}
    says: ["services: `scaling.metrics` has the invalid name memory", query]
  - change: {scaling: {min: 1, max: 2, metrics: [{name: 'cpu"}) or vector(9', query: up, target: 1}]}}
    says: ["services: `scaling.metrics` has the invalid name cpu"]
  - change: {scaling: {min: 1, max: 2, metrics: [{name: cpu, target: 0.5}, {name: cpu, target: 0.7}]}}
    says: ["services: `scaling.metrics` of orders-api has a metric twice"]
  - change: {kind: worker, routes: [], scaling: {min: 1, max: 2, metrics: [{name: rate, target: 5}]}}
    says: ["services: `scaling.metrics` of orders-api has a metric twice, or counts the requests of a worker"]
  - change: {scaling: {min: 1, max: 2, metrics: [{name: cpu, target: 0}]}}
    says: ["services: every `target` in `scaling.metrics` must be more than 0 (it is 0.0)"]
  - change: {scaling: {min: 1, max: 2, metrics: [{name: cpu, target: 0.7}], up: {step: 0}}}
    says: ["`step` must be at least 1"]
  - vars: {etcd_replicas_password: ""}
    says: [etcd_replicas_password is empty, freehold up, vault.yml]
autoscaler:
  - vars: {etcd_autoscaler_password: ""}
    says: [etcd_autoscaler_password is empty, freehold up, vault.yml]
  - vars: {topology_host_scaling: {min: 3}}
    says: ["topology_host_scaling must have `min`, `max` and `metrics`, or be empty. Missing: max, metrics"]
  - vars: {topology_host_scaling: {min: 3, max: 2, metrics: [{name: cpu, target: 0.7}]}}
    says: ["topology_host_scaling: `max` must be at least `min`, 3 (it is 2)"]
  - vars: {topology_host_scaling: {min: 1, max: 4, metrics: [{name: cpu, target: 0.7}]}}
    says: ["topology_host_scaling: `min` must be at least 2 (it is 1)", "never removed: app1, app2"]
  - vars: {topology_host_scaling: {min: 2, max: 4, metrics: []}}
    says: ["topology_host_scaling: `metrics` must not be empty"]
  - vars: {topology_host_scaling: {min: 2, max: 4, metrics: [{name: rate, target: 5}]}}
    says: ["topology_host_scaling: `metrics` can name cpu and replicas, each once (it names rate)"]
  - vars: {topology_host_scaling: {min: 2, max: 4, metrics: [{name: cpu, target: 0}]}}
    says: ["topology_host_scaling: each `target` of `metrics` must be more than 0"]
  - vars: {topology_host_scaling: {min: 2, max: 4, metrics: [{name: cpu, target: 0.7}], down: {step: 0}}}
    says: ["topology_host_scaling: in `up` and `down`, `step` must be at least 1"]
  - vars: {fleet_provider: aws, topology_replica_scaling: {min: 0, max: 1, metrics: [{name: cpu, target: 0.7}]}}
    says: ["topology_replica_scaling must be empty"]
  - vars: {topology_replica_scaling: {min: 0, max: 4, metrics: [{name: replicas, target: 3}]}}
    says:
      - "topology_replica_scaling: `max` must be at most 3 (it is 4)"
      - "`metrics` can name cpu and queries, each once (it names replicas)"
haproxy:
  - change: {limits: [{maximum: 5, by: user, path: login}, {max: 1, statuses: [401]}, 5]}
    says: ["limit 1 of orders-api can have max, seconds", "`max` of limit 1 of orders-api must be from 1 to",
           "`by` of limit 1 of orders-api must be one of client, token, all (it is user)",
           "such as /login (it is login)",
           "`statuses` of limit 2 of orders-api must be left out", "limit 3 of orders-api must be a mapping"]
  - change: {limits: "{{ [{'max': 1}] * 9 }}"}
    says: ["orders-api can have at most 8 `limits` (it has 9)"]
  - vars: {haproxy_ban_after: 5, haproxy_ban_seconds: [0], haproxy_never_banned: [office], haproxy_body_timeout_ms: 5,
           haproxy_uploads_per_source: 0,
           topology_trusted_proxies: [0.0.0.0/0], haproxy_inspections_per_source: 0}
    says: [haproxy_ban_seconds must be a list of times, (it has office), each client can choose its address,
           haproxy_body_timeout_ms must be at least 1000, haproxy_inspections_per_source must be at least 1,
           haproxy_uploads_per_source must be at least 1]
  - vars: {haproxy_max_wait_ms: 10, haproxy_logged_per_second: -1}
    says: ["haproxy_max_wait_ms must be 0, or at least 50", "haproxy_logged_per_second must be 0 for all requests"]
  - vars: {haproxy_certificate: /nowhere.pem}
    says: [haproxy_certificate must be a PEM file, /nowhere.pem is not a file]
  - vars: {haproxy_acme: true, haproxy_acme_account_secret: made-up}
    says: [certifies only names in the public DNS, "Set topology_url"]
  - vars: {haproxy_acme: true, topology_url: "https://Shop.Example.com", haproxy_acme_account_secret: ""}
    says: [haproxy_acme needs haproxy_acme_account_secret, freehold secrets]
  - vars: {haproxy_acme: true, haproxy_acme_directory: "http://ca.example.com", haproxy_certificate: /nowhere.pem}
    says: [haproxy_acme and haproxy_certificate are both set, "(it is 'http://ca.example.com')"]
  - vars: {haproxy_acme: true, haproxy_acme_names: ["*.example.com"]}
    says: [Names with * need haproxy_acme_dns]
  - vars: {haproxy_acme_dns: cf, haproxy_acme_dns_settings: {CF_Token: "a\nb"}}
    says: [haproxy_acme must be true, each with one line of text]
  - vars: {haproxy_redirects: {a b: c, a.example: "http://b.example", b.example: B.example/x}}
    says: [(it has a b), a.example must lead to an address such as, a name that is not redirected itself]
  - change: {kind: tcp, publish: {port: 40000, tls: true, alow: [192.0.2.1]}}
    says: ["`port` in `publish` of orders-api must be from 1 to 32767", must be pass or terminate, (it has alow),
           "`allow` in `publish` of orders-api must be a list", "`routes` of orders-api needs HTTP"]
  - change: {publish: {port: 1}}
    says: ["`publish` of orders-api needs `kind: tcp`"]
  - vars: {topology_published: {postgres: {port: 6050, allow: 192.0.2.1}, valkey: {}, rabbitmq: 5}}
    says: [needs another port than 6050, (it has valkey), topology_published.rabbitmq must be a mapping]
  - vars: {topology_published: {postgres: {port: 8080, allow: 192.0.2.1}}}
    says: [choose another port than 8080]
  - vars: {haproxy_check_interval_ms: 10}
    says: [haproxy_check_interval_ms must be at least 100 (it is 10)]
  - vars: {topology_traces_ratio: 2}
    says: [topology_traces_ratio must be between 0 and 1 (it is 2)]
  - vars: {haproxy_traced_networks: [here]}
    says: [haproxy_traced_networks must be a list of networks, (not here)]
  - change: {hosts: nobody}
    says: ["services: `hosts` of orders-api must be a group of the inventory"]
keepalived:
  - vars: {topology_vip: nowhere}
    says: ["topology_vip must be a free IPv4 address of the edge network", (it is 'nowhere')]
  - vars: {topology_vip: 198.51.100.1}
    says: [topology_vip must be in the edge network, (it is 198.51.100.1)]
  - vars: {topology_vip: 192.0.2.17}
    says: [topology_vip must be an address that no host has (192.0.2.17 is that of edge1)]
  - vars: {topology_vip: "", topology_url: "https://"}
    says: [(it is ''), "If users reach the edge hosts by DNS instead, leave it empty and set topology_url"]
  - vars: {keepalived_claim: /nowhere}
    says: [keepalived_claim must be hetzner, /nowhere is not a file]
  - vars: {keepalived_claim: hetzner, topology_vip: "", topology_url: "https://shop.example.com"}
    says: ["keepalived_claim needs the provider's floating address in topology_vip"]
  - vars: {keepalived_voters: [nowhere]}
    says: [keepalived_voters must name data hosts (it has nowhere)]
  - vars: {keepalived_router_id: 300}
    says: [keepalived_router_id must be between 1 and 255 (it is 300)]
  - vars: {keepalived_advert_seconds: 30}
    says: [keepalived_advert_seconds must be between 0.1 and 5 (it is 30)]
node_exporter:
  - vars: {node_exporter_more_collectors: ["--collector.cpu"]}
    says: ["node_exporter_more_collectors: invalid collector name --collector.cpu", such as systemd]
alertmanager:
  - vars: {alertmanager_receivers: [{name: a, severities: [info], webhook_url: "https://a.example"}]}
    says: ["alertmanager_receivers: severities must be critical or warning (not info)"]
  - vars: {alertmanager_receivers: [{name: nobody, severities: [warning], webhook_url: "https://a.example"}]}
    says: ["the names nobody and dead-mans-switch are reserved"]
  - vars:
      alertmanager_receivers:
        - {name: a, severities: [warning], webhook_url: "https://a.example"}
        - {name: a, severities: [critical], webhook_url: "https://a.example"}
    says: ["alertmanager_receivers: names must be unique (they are a, a)"]
  - vars: {alertmanager_receivers: [{name: a, severities: [warning]}]}
    says: ["alertmanager_receivers: each receiver must have exactly one of webhook_url, chat_url and email_to. Check a"]
  - vars:
      alertmanager_receivers:
        - {name: a, severities: [warning], webhook_url: "https://a.example", chat_url: "https://b.example"}
    says: ["alertmanager_receivers: each receiver must have exactly one of webhook_url, chat_url and email_to. Check a"]
  - vars: {alertmanager_receivers: [{name: a, severities: [warning], chat_url: "#ops"}]}
    says: ["each URL must begin with https:// or http://"]
  - vars: {alertmanager_receivers: [{name: a, severities: [warning], email_to: a@example.com}]}
    says: ["alertmanager_smtp_host must be a mail server with its port (it is '')", "these receivers get mail: a"]
  - vars: {alertmanager_dead_mans_switch_url: a.example}
    says: ["each URL must begin with https:// or http://"]
  - vars: {alertmanager_smtp_user: a, alertmanager_smtp_password: ""}
    says: [alertmanager_smtp_password is empty, vault.yml]
  - vars: {alertmanager_group_wait: soon}
    says: ["must be durations such as 30s or 4h (not soon)"]
prometheus:
  - vars: {prometheus_rule_files: [/nowhere/shop]}
    says: [prometheus_rule_files must have absolute paths of files, /nowhere/shop]
  - vars: {prometheus_probes: ["http://10.0.0.1/"]}
    says: ["prometheus_probes: every URL must start with https:// and a host name (not http://10.0.0.1/)"]
  - vars: {prometheus_grafana_url: "https://grafana.example/"}
    says: [prometheus_grafana_url must be a URL, without a slash, "(it is https://grafana.example/)"]
  - vars: {prometheus_scrape_interval: often}
    says: [prometheus_scrape_interval and prometheus_retention_time must be durations, (they are often and 31d)]
  - vars: {prometheus_retention_size: much}
    says: [prometheus_retention_size must be a size such as 512MB or 20GB (it is much)]
jaeger:
  - vars: {jaeger_retention_hours: 0}
    says: ["jaeger_retention_hours must be between 1 and 8760, a year (it is 0)"]
  - vars: {jaeger_retention_mb: 32}
    says: [jaeger_retention_mb must be at least 64 (it is 32)]
  - vars: {jaeger_memory_mb: 100}
    says: [jaeger_memory_mb must be between 384 and memory_mb of ops1, (it is 100)]
  - vars: {jaeger_memory_mb: 100000}
    says: [jaeger_memory_mb must be between 384 and memory_mb of ops1, (it is 100000)]
victorialogs:
  - vars: {victorialogs_retention_days: 0}
    says: [victorialogs_retention_days must be between 1 and 3650 (it is 0)]
  - vars: {victorialogs_retention_mb: 32}
    says: [victorialogs_retention_mb must be at least 64 (it is 32)]
  - vars: {victorialogs_memory_mb: 100}
    says: [victorialogs_memory_mb must be between 128 and, (it is 100)]
  - vars: {victorialogs_memory_mb: 100000}
    says: [victorialogs_memory_mb must be between 128 and, (it is 100000)]
oauth2_proxy:
  - vars: {oauth2_proxy_session_minutes: 0}
    says: [oauth2_proxy_session_minutes must be between 1 and 1440 (it is 0)]
grafana:
  - vars: {grafana_dashboard_files: [/nowhere/shop]}
    says: [grafana_dashboard_files must have absolute paths of files, /nowhere/shop]
  - vars: {__grafana_given: true, grafana_secret_key: ""}
    says: [grafana_secret_key, must not be empty, freehold up, vault.yml]
  - vars: {topology_logs_hosts: [ops2]}
    says: ["ops1 is in the group grafana, but not in logs"]
  - vars: {topology_jaeger_hosts: [ops2]}
    says: ["ops1 is in the group grafana, but not in jaeger"]
  - vars: {grafana_memory_mb: 100}
    says: ["grafana_memory_mb must be between 256 and", (it is 100)]
  - vars: {grafana_memory_mb: 100000}
    says: ["grafana_memory_mb must be between 256 and", (it is 100000)]
syslog_ng:
  - vars: {syslog_ng_buffer_mb: 8}
    says: [syslog_ng_buffer_mb must be at least 16 (it is 8)]
swift:
  - vars: {swift_volume_quota_mb: -1}
    says: ["swift_objects_per_mb must be 0 or more (they are 1024, -1, 64)"]
  - change: {needs: {bucket: {name: pictures}}}
    says: ["`needs.bucket` of orders-api uses the name pictures, and so does topology_buckets"]
  - change: {needs: {bucket: {name: ab}}}
    says: [the name of a bucket must have at least 3 characters, needs.bucket.name]
  - vars: {topology_buckets: [{name: My_Files}, {name: "uploads\n"}]}
    says: [a name must have 3 to 63 lowercase letters, "My_Files, uploads"]
  - vars: {topology_buckets: [{name: backups}]}
    says: [the platform reserves the name backups]
  - vars: {topology_buckets: [{name: uploads}, {name: uploads, quota_mb: -1}]}
    says: [names must be unique, quota_mb must be 0 or more (it is -1)]
  - vars: {topology_access: []}
    says: [topology_access must open port 6200 and 9443]
backup:
  - vars: {backup_offsite: {url: "s3://bucket"}}
    says: ["url must be https://HOST/BUCKET/FOLDER or sftp://USER@HOST/FOLDER (it is s3://bucket)"]
  - vars: {backup_offsite: {url: "sftp://me:word@example.org/shop"}}
    says: ["(it is sftp://me:...@example.org/shop)"]
  - vars: {backup_offsite: {url: " HTTPS://Example.org/bucket/ ", access_key: a}}
    says: [a url with https also needs secret_key]
  - vars: {backup_offsite: {url: "https://example.org/bucket", access_key: a, secret_key: "b\nc=d"}}
    says: [secret_key must not contain spaces or quotes]
  - vars: {backup_offsite: {url: "sftp://me@example.org/shop", private_key: ~/.ssh/key, host_key: a}}
    says: [private_key must be the text of a key]
  - vars: {backup_offsite: {url: "https://example.org/bucket", access_key: a, secret_key: b}, swift_secret: ""}
    says: [there are no backups without backup_passphrase and swift_secret]
  - vars: {backup_passphrase: short, backup_minutes: 1, backup_test_hour: 24}
    says: [at least 20 characters (it has 5), between 5 and 1440 (it is 1), between 0 and 23 (it is 24)]
  - vars: {backup_keep_days: 0, backup_wal_queue_mb: 0}
    says: [must be at least 1 (they are 7 and 0), at least 256 (it is 0)]
  - vars: {patroni_parameters: {archive_command: "true"}}
    says: [patroni_parameters sets archive_command]
openbao:
  - change: {needs: {encryption: {}}}
    vars: {openbao_secret: ""}
    says: [openbao_secret and its previous values must have at least 20 characters, vault.yml]
  - change: {needs: {encryption: {}}}
    facts: {ansible_local: {openbao: {fingerprints: [of another secret]}}}
    says: [lack a value that ops1 has used]
waf:
  - change: {waf: {mode: blok, ignored: [], ignore: ["a b", 949110], openapi: nowhere.json}}
    says: ["`waf.mode` of orders-api must be one of off, report, block (it is blok)", "(it has ignored)",
           "such as json.text or rules such as 942100 (it has a b)", "(it has 949110)",
           "`waf.openapi` of orders-api must be a file, with a full path or in the inventory's folder"]
  - change: {waf: {mode: block, openapi: hosts.yml}, routes: []}
    says: ["has no effect without `routes`", "must be a document of OpenAPI 3"]
  - vars: {waf_rules_dir: rules, waf_workers: 0}
    says: [waf_rules_dir must be an absolute path, waf_workers must be at least 1 (it is 0)]
edge_cache:
  - change: {routes: [{path: /a, cache: true}, {path: /b, cache: false}]}
    says: ["`cache` of the route /a of orders-api must be one of off, anonymous, everybody (it is true)"]
  - vars: {topology_cached_buckets: {backups: 5m}, edge_cache_size_mb: 1}
    says: [must name public buckets (it has backups), must give each bucket a number of seconds,
           edge_cache_size_mb must be at least 64 (it is 1)]
edge_dns:
  - vars: {topology_dns_zone: a b, topology_dns_seconds: 0, edge_dns_secret: ""}
    says: [topology_dns_zone must be a domain, topology_dns_seconds must be from 1 to 300, needs edge_dns_secret]
  - vars: {edge_dns_addresses: {edge1: example.com}, edge_dns_weights: {data1: 0.5}}
    says: [must name edge hosts (they have data1), must have IPv4 addresses, must have numbers from 0 to 1000]
edge_bgp:
  - vars: {topology_bgp_address: "{{ topology_vip }}"}
    says: [must be neither topology_vip nor that of a host, needs a router, must be from 1 to 4294967295]
  - vars: {topology_bgp_address: 192.0.2.0/24, edge_bgp_as: 1, edge_bgp_peers: [{address: a, as: 2, password: 'a"'}]}
    says: ["(not 192.0.2.0/24, a)", no double quotes]
