---
services: "{{ topology_order_services + own_services }}"
service_secrets:
  web:
    STORED_KEY: [{version: 1, state: given, at: "2026-01-01T00:00:00Z", by: ada, base64: ZmFrZQ==}]
web_key: fake-web-key
web_migration_key: fake-migration-key

external:
  database:
    host: db.example.com
    read_host: read.db.example.com
    networks: [10.0.3.0/24]
    ca: "-----BEGIN CERTIFICATE-----\nthe database's CA\n-----END CERTIFICATE-----\n"
    database: shop
    user: shop
    password: fake/database@password
    owner: shop_owner
    owner_password: fake-owner-password
  files: {url: "https://s3.example.com", bucket: files, access_key: fake-access-key, secret_key: fake-secret-key}
  mail: {host: 203.0.113.25, sender: shop@example.com, user: shop, password: fake-mail-password}

topology_compose_services:
  blog:
    - name: blog-web
      image: registry.example.com/blog:5
      port: 2368
      command: [serve, --token=made-up]
      routes: [{host: blog.example.com}]
      settings: {DATABASE_URL: "postgres://blog:changeme@db/blog"}
      needs:
        postgres: {name: blog, trusted: true, extensions: [postgis], init: [{name: 1.sql, content: SELECT 1}]}
        valkey: {name: blog, trusted: true}
      aliases: {postgres: [db], valkey: [redis]}

own_services:
  - name: web
    number: 50
    image: registry.example.com/web:1
    deploy_on_change: true
    port: 8000
    health: /up?full=1
    metrics: /metrics
    hang_seconds: 60
    drain_seconds: 5
    memory_mb: 128
    cpus: 0.5
    settings:
      LEVEL: info
      VERSION: 1.10
      DEBUG: false
      WORKERS: 4
      DB_PASSWORD: "{needs.postgres.password}"
      BROKER: "{needs.valkey.url}"
      OTEL_EXPORTER_OTLP_ENDPOINT: http://{gateway}:15418
    secrets: [web_key]
    pre_deploy_secrets: [web_migration_key]
    egress: [names, internet, traces]
    entrypoint: [env, nice]
    command: [serve, --title, 100% "$HOME"]
    pre_deploy: [migrate]
    writable: [/cache]
    aliases: {postgres: [db]}
    needs:
      postgres: {connections: 5, extensions: [citext, vector]}
      valkey: {memory_mb: 16, evict: true}
      rabbitmq: {queues: [jobs, uploads]}
      bucket: {public: true, quota_mb: 100}
      login: {callbacks: [/back]}
      encryption: {}
      mail: {}
    schedules:
      - {name: report, cron: "30 6 * * mon-fri", timezone: Europe/Paris, command: [report], retries: 1}
      - {name: sweep, cron: "@daily", command: [sweep], timeout_seconds: 90}
    routes:
      - {host: web.example.com}
      - {host: web.example.com, path: /catalogue, cache: anonymous}
      - {host: web.example.com, path: /static/, cache: everybody}
      - {path: /web, method: POST, end: /pay, timeout_ms: 900, retries: 1, retry_posts: true}
      - {path: /web/about, exact: true}
      - {host: "*.web.example.com", profile: standard}
      - {host: web.example.com, path: /admin, port: 9000}
      - {host: web.example.com, path: /web.Search/, port: 9090, protocol: grpc}
    limits:
      - {max: 600}
      - {path: /api, by: token, max: 10, seconds: 1}
      - {path: /login, method: POST, count: failed_logins, max: 10, seconds: 600}
      - {path: /search, count: errors, statuses: [404], max: 5}
      - {path: /export, by: all, count: connections, max: 4}
    waf: {mode: block, ignore: [json.comments.*.text, q, header.X-Filter, cookie.draft, 920420]}
    scaling:
      min: 3
      max: 6
      metrics: [{name: cpu, target: 0.7}, {name: in_flight, target: 20}, {name: own, target: 1, query: up}]
      up: {window_seconds: 10, step: 2, pause_seconds: 20}
      down: {window_seconds: 100, step: 1, pause_seconds: 200}

  - name: worker
    kind: worker
    image: registry.example.com/web:1
    replicas: 2
    command: [work]
    memory_mb: 0
    cpus: 0
    start_seconds: 300
    egress: [names, public, 10.0.3.7:3306, 172.16.0.0/12:9200]
    needs: {postgres: {name: web, owner: true}, valkey: {name: web}, rabbitmq: {name: web}, encryption: {name: web}}

  - name: thumbs
    kind: task
    image: registry.example.com/thumbs:1
    routes: [{path: /thumbs/}]
    task: {queue: uploads, timeout_seconds: 60, concurrency: 2, retries: 1, warm: 1}
    needs: {bucket: {name: web}, rabbitmq: {name: web}}

  - name: nightly
    kind: task
    image: registry.example.com/thumbs:1
    command: [clean]
    task: {cron: "0 3 * * *", timezone: UTC}

  - name: search
    image: registry.example.com/search:1
    memory_mb: 16
    singleton: true
    calls: [search, web]

  - name: index
    kind: job
    image: registry.example.com/search:1
    memory_mb: 16
    calls: {engine: search}
    after: [search]

  - name: mqtt
    kind: tcp
    image: registry.example.com/mqtt:2
    port: 1883
    publish: {port: 8883, allow: [0.0.0.0/0], tls: terminate}

  - name: git
    kind: tcp
    image: registry.example.com/git:2
    port: 2222
    publish: {port: 9022, allow: [203.0.113.0/24], connections: 9, idle_seconds: 90, tls: pass, proxy_protocol: true}

  - name: wiki
    image: registry.example.com/wiki:2
    port: 3000
    routes: [{host: wiki.example.com}]
    volumes: ["wiki:/srv/data", "themes:/srv/themes:ro"]
    confinement: standard
    user: "1000:1000"
    working_dir: /srv/my wiki
    init: true
    stop_signal: SIGQUIT
    read_only: true
    cap_drop: [SETFCAP, SYS_CHROOT]
    shm_mb: 128
    disk_mb: 512
    extra_hosts: {erp: 192.0.2.7}
    files:
      - {path: /etc/wiki/conf.d/site.conf, content: "title = Wiki\n", folder: /etc/wiki/conf.d}
      - {path: /run/variables/MOTD, content: "two\nlines", variable: MOTD}
      - {path: /run/secrets/licence, base64: AAEC, mode: "0400"}
    waf: {mode: report}
    needs:
      postgres: {from: database}
      bucket: {from: files}
      mail: {from: mail}
      valkey: {cluster: true}
