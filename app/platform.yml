---
# The order service on the platform: its entries of `services`, and its database, queues, users, alerts and dashboards.
# These are the defaults of the role sample_shop, so an inventory can override each of them.
sample_shop_enabled: true
sample_shop_encryption: local
sample_shop_receipts: false
sample_shop_waf: "off"
sample_shop_cache: false

# An inventory includes the shop by making this its topology_application.
sample_shop_if_enabled: "{{ sample_shop_application if sample_shop_enabled | bool else {} }}"

topology_order_services:
  - name: orders-api
    number: 1
    image: "{{ topology_service_images.orders | default('') }}"
    archive: "{{ topology_orders_archive }}"
    kind: web
    hosts: app
    replicas: 1
    port: 8000
    health: /readyz
    metrics: /metrics
    drain_seconds: 10
    hang_seconds: 60
    memory_mb: 256
    cpus: 1.0
    settings: >-
      {{ topology_orders_settings | combine(topology_orders_identity, {'ORDERS_BUNDLE_MILLISECONDS': '40'},
           {'ORDERS_ENCRYPT_WITH': 'platform'} if sample_shop_encryption == 'platform' else {}) }}
    secrets:
      - orders_database_password
      - orders_rabbitmq_password
      - orders_valkey_password
      - orders_hmac_key
      - orders_field_key
      - orders_oidc_client_secret
    needs: >-
      {{ ({} if sample_shop_encryption == 'local' else {'encryption': {'name': 'orders'}})
         | combine(sample_shop_receipts_task.needs if sample_shop_receipts | bool else {}) }}
    egress: [identity, names, postgres, rabbitmq, traces, valkey]
    pre_deploy: [orders, migrate]
    pre_deploy_secrets: [orders_owner_database_password]
    # After a login, `iss` has the address of the site, and the rules refuse one with an IP address.
    waf: {mode: "{{ sample_shop_waf }}", openapi: sample_shop/openapi.json, ignore: [iss]}
    routes:
      - {path: /v1/orders, exact: true, method: POST, timeout_ms: 1500, retries: 5, retry_posts: true,
         retry_timeouts: true}
      - {path: /v1/orders/, exact: true, method: POST, timeout_ms: 1500, retries: 5, retry_posts: true,
         retry_timeouts: true}
      - {path: /v1/events, timeout_ms: 0}
      - {path: /v1/orders/, end: /events, method: GET, timeout_ms: 0}
      - {path: /v1/orders/, end: /events/, method: GET, timeout_ms: 0}
      # A busy host may accept no connection in time.
      - {path: /v1/, timeout_ms: 2000, retries: 3, retry_timeouts: true}
      - {path: /v1/products, timeout_ms: 2000, retries: 3, retry_timeouts: true,
         cache: "{{ sample_shop_cache | bool and 'anonymous' }}"}
      # Pages for browsers. A login code works only once, so its route has one long attempt, which waits for Keycloak.
      - {path: /, exact: true, timeout_ms: 2000, retries: 3, retry_timeouts: true}
      - {path: /static/, timeout_ms: 2000, retries: 3, retry_timeouts: true,
         cache: "{{ sample_shop_cache | bool and 'everybody' }}"}
      - {path: /docs, timeout_ms: 2000, retries: 3, retry_timeouts: true}
      - {path: /login, timeout_ms: 2000, retries: 3, retry_timeouts: true}
      - {path: /login/callback, timeout_ms: 8000, retries: 0}
      - {path: /logout, timeout_ms: 3000}
    # Python works on one request at a time. Above 70 % of a core, requests begin to queue.
    scaling:
      min: "{{ topology_orders_replicas }}"
      max: 6
      metrics: [{name: cpu, target: 0.7}]
      up: {window_seconds: 30}
  - name: orders-worker
    number: 2
    image: "{{ topology_service_images.orders | default('') }}"
    archive: "{{ topology_orders_archive }}"
    kind: worker
    hosts: app
    replicas: 1
    port: 8001
    health: /readyz
    metrics: /metrics
    drain_seconds: 15
    hang_seconds: 60
    memory_mb: 256
    cpus: 1.0
    settings: >-
      {{ topology_orders_settings
         | combine({'ORDERS_ENCRYPT_WITH': 'platform'} if sample_shop_encryption == 'platform' else {}) }}
    secrets:
      - orders_database_password
      - orders_rabbitmq_password
      - orders_valkey_password
      - orders_hmac_key
      - orders_field_key
    needs: "{{ {} if sample_shop_encryption == 'local' else {'encryption': {'name': 'orders'}} }}"
    egress: [internet, names, postgres, rabbitmq, traces, valkey]
    command: [orders, worker]
    routes: []
    # One worker settles thousands of orders a second. If orders wait for something other than its CPU, more workers do
    # not help.
    scaling:
      min: "{{ topology_orders_replicas }}"
      max: 4
      metrics: [{name: cpu, target: 0.7}]
      up: {window_seconds: 30}

sample_shop_receipts_task:
  name: orders-receipts
  kind: task
  task: {cron: "* * * * *", timeout_seconds: 120, retries: 1}
  image: "{{ topology_service_images.orders | default('') }}"
  archive: "{{ topology_orders_archive }}"
  command: [orders, receipts]
  memory_mb: 128
  settings: "{{ topology_orders_settings }}"
  secrets: [orders_database_password]
  needs: {bucket: {name: receipts}}
  egress: [postgres]

# What the roles create for it, by the variable that each list is for.
sample_shop_application:
  services: "{{ topology_order_services }}"
  # Also for an inventory that sets `services` itself.
  more_services: "{{ [sample_shop_receipts_task] if sample_shop_receipts | bool else [] }}"
  # Relative to the folder roles.
  prometheus_rule_files: [sample_shop/files/orders.yml, sample_shop/files/slo.yml]
  grafana_dashboard_files:
    - ../dashboards/build/sample/orders.json
    - ../dashboards/build/sample/slo.json
    - ../dashboards/build/sample/tests.json
  # One user for the data, and one that owns and migrates the schema.
  patroni_users:
    - {name: orders_owner, password: "{{ orders_owner_database_password }}"}
    - {name: orders, password: "{{ orders_database_password }}"}
  patroni_databases:
    - {name: orders, owner: orders_owner, users: [orders]}
  topology_buckets: [{name: pictures, public: true, quota_mb: 1024}]
  valkey_users:
    - name: orders
      key_patterns: ["orders:*"]
      password: "{{ orders_valkey_password }}"
  keycloak_sign_up: true
  keycloak_client_scopes:
    - {name: orders, audience: orders}
  keycloak_machines:
    - {name: smoke, secret: "{{ keycloak_smoke_secret }}", roles: [customer], scopes: [orders]}
  keycloak_browsers:
    - name: orders-web
      secret: "{{ orders_oidc_client_secret }}"
      redirect_uris: ["{{ topology_url }}/login/callback"]
      scopes: [orders]
  rabbitmq_vhosts: [orders]
  # The order service has the same permissions for dead letters as for orders, since operators' commands run in its
  # containers.
  rabbitmq_users:
    - name: orders
      password: "{{ orders_rabbitmq_password }}"
      permissions:
        - vhost: orders
          configure: "^$"
          write: "^(amq\\.default|dead-letters|events)$"
          read: "^(intake-([0-9]+|dead)|events|webhook-due)$"
  rabbitmq_exchanges:
    - {vhost: orders, name: dead-letters, type: fanout}
    - {vhost: orders, name: events, type: topic}
  rabbitmq_queues:
    - {vhost: orders, name: intake-1, leader: 1}
    - {vhost: orders, name: intake-2, leader: 2}
    - {vhost: orders, name: intake-3, leader: 3}
    - {vhost: orders, name: intake-dead, leader: 4}
    - {vhost: orders, name: events, leader: 5, type: stream}
    - {vhost: orders, name: webhook-due, leader: 4}
    - {vhost: orders, name: webhook-retry-1, leader: 3}
    - {vhost: orders, name: webhook-retry-2, leader: 4}
    - {vhost: orders, name: webhook-retry-3, leader: 5}
    - {vhost: orders, name: webhook-retry-4, leader: 3}
    - {vhost: orders, name: webhook-retry-5, leader: 4}
  rabbitmq_bindings:
    - {vhost: orders, source: dead-letters, destination: intake-dead, routing_key: ""}
    - {vhost: orders, source: events, destination: events, routing_key: "#"}
  rabbitmq_policies:
    - vhost: orders
      name: intake
      pattern: ^intake-[0-9]+$
      definition:
        delivery-limit: -1
        dead-letter-exchange: dead-letters
        dead-letter-strategy: at-least-once
        overflow: reject-publish
    # Without a limit, operators can look at a dead letter and put it back any number of times.
    - {vhost: orders, name: intake-dead, pattern: ^intake-dead$, definition: {delivery-limit: -1}}
    # A stream deletes whole segments, the oldest first, so segments must be much smaller than the limit.
    - vhost: orders
      name: events
      pattern: ^events$
      apply-to: streams
      definition: {max-age: 7D, max-length-bytes: 536870912, stream-max-segment-size-bytes: 33554432}
    # After the waiting time, messages go to webhook-due. A message can set a shorter time than its queue.
    - vhost: orders
      name: webhook-retry-1
      pattern: ^webhook-retry-1$
      definition: {message-ttl: 5000, dead-letter-exchange: "", dead-letter-routing-key: webhook-due}
    - vhost: orders
      name: webhook-retry-2
      pattern: ^webhook-retry-2$
      definition: {message-ttl: 60000, dead-letter-exchange: "", dead-letter-routing-key: webhook-due}
    - vhost: orders
      name: webhook-retry-3
      pattern: ^webhook-retry-3$
      definition: {message-ttl: 600000, dead-letter-exchange: "", dead-letter-routing-key: webhook-due}
    - vhost: orders
      name: webhook-retry-4
      pattern: ^webhook-retry-4$
      definition: {message-ttl: 3600000, dead-letter-exchange: "", dead-letter-routing-key: webhook-due}
    - vhost: orders
      name: webhook-retry-5
      pattern: ^webhook-retry-5$
      definition: {message-ttl: 21600000, dead-letter-exchange: "", dead-letter-routing-key: webhook-due}
  # For a server that cannot run the image.
  architecture_advice: >-
    The sample shop is built for the topology_architecture of the first app host. Correct that, or set
    `sample_shop_enabled: false`.
  # A service that gets one of these keys also gets the other keys that it must accept, if there are any.
  other_keys:
    orders_field_key: "{{ 'orders_field_keys_other' if orders_field_keys_other | default('') else '' }}"
    orders_hmac_key: "{{ 'orders_hmac_key_previous' if orders_hmac_key_previous | default('') else '' }}"
    orders_oidc_client_secret: >-
      {{ 'orders_oidc_client_secret_other' if orders_oidc_client_secret_other | default('') else '' }}

# Minimum number of replicas of each part of the sample shop, from 2 to 4: one on each app host.
topology_orders_replicas: >-
  {{ ([2, groups['app'] | default([]) | difference(groups['fleet_added'] | default([])) | length, 4]
      | sort)[1] }}
# Archive of the image that was just built. Empty, if the registries get it from elsewhere.
topology_orders_archive: "{{ query('ansible.builtin.fileglob', topology_state_dir ~ '/artifacts/orders.tar') | join }}"
# Environment variables of the order service. {gateway} becomes the gateway of the service's own network.
topology_orders_settings:
  ORDERS_DATABASE_URL: >-
    {{ topology_orders_database_url | replace('PORT', topology_ports.postgres_read_write | string) }}
  ORDERS_DATABASE_RO_URL: >-
    {{ topology_orders_database_url | replace('PORT', topology_ports.postgres_read_only | string) }}
  ORDERS_RABBITMQ_NODES: "{{ topology_orders_rabbitmq_nodes | join(',') }}"
  ORDERS_RABBITMQ_VHOST: orders
  ORDERS_RABBITMQ_USER: >-
    {{ 'orders' | freehold.platform.login_name(orders_rabbitmq_password | default(''), topology_rotation) }}
  ORDERS_VALKEY_CACHE_NODES: >-
    {{ topology_orders_valkey_nodes | map('regex_replace', '$', ':7100') | join(',') }}
  ORDERS_VALKEY_USER: orders
  ORDERS_CA_FILE: /run/secrets/ca.crt
  ORDERS_WEBHOOK_PORTS: "{{ topology_endpoints.internet.ports | join(',') }}"
  ORDERS_TRACES_ENDPOINT: >-
    {{ 'http://{gateway}:' ~ topology_ports.traces_out ~ '/v1/traces' if topology_jaeger_hosts else '' }}
  ORDERS_TRACES_RATIO: "{{ topology_traces_ratio | string }}"
# Issuer of the tokens that it accepts, address of their public keys, and settings for login with a browser.
topology_orders_identity:
  ORDERS_OIDC_ISSUER: "{{ topology_issuer }}"
  ORDERS_OIDC_JWKS_URL: >-
    http://{gateway}:{{ topology_ports.identity }}{{
    topology_issuer | urlsplit('path') }}/protocol/openid-connect/certs
  ORDERS_OIDC_TOKEN_URL: >-
    http://{gateway}:{{ topology_ports.identity }}{{
    topology_issuer | urlsplit('path') }}/protocol/openid-connect/token
  ORDERS_PUBLIC_URL: "{{ topology_url }}"
  ORDERS_VALKEY_SESSION_NODES: >-
    {{ topology_orders_valkey_nodes | map('regex_replace', '$', ':7000') | join(',') }}
topology_orders_database_url: >-
  postgresql://{{ 'orders' | freehold.platform.login_name(orders_database_password | default(''),
  topology_rotation) }}@postgres.{{
  topology_domain }}:PORT/orders?hostaddr={gateway}&sslmode=verify-full&sslrootcert=/run/secrets/ca.crt
topology_orders_rabbitmq_nodes: >-
  {{ groups['rabbitmq'] | default([]) | sort | map('extract', topology_addresses)
  | map('regex_replace', '$', ':' ~ topology_ports.amqps) }}
# Valkey hosts to which clients connect first, and which name the others. Hosts that scaling added are left out, because
# it may remove them again.
topology_orders_valkey_nodes: >-
  {{ groups['valkey'] | default([]) | difference(groups['fleet_added'] | default([])) | sort
  | map('extract', topology_addresses) }}

# Secrets have no default that works.
orders_database_password: ""
orders_owner_database_password: ""
orders_rabbitmq_password: ""
orders_valkey_password: ""
orders_oidc_client_secret: ""
keycloak_smoke_secret: ""
