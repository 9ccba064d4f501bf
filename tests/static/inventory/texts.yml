---
# For test_texts.py: entries that are valid, and that together have every key of `services`.
- name: web
  number: 50
  image: registry.example.com/app:1
  archive: ""
  deploy_on_change: true
  take_back: true
  kind: web
  hosts: app
  replicas: 1
  port: 8000
  health: /up?full=1
  metrics: /metrics?format=prometheus
  start_seconds: 90
  hang_seconds: 60
  drain_seconds: 5
  memory_mb: 16
  cpus: 0.5
  settings: {LEVEL: info}
  secrets: [orders_hmac_key]
  pre_deploy_secrets: [orders_field_key]
  egress: [names, public, 10.0.3.7:3306]
  command: [serve]
  entrypoint: [env, nice]
  pre_deploy: [migrate]
  writable: [/cache, "/scratch:512"]
  start_check: {command: [ping], of_image: false, listens: true, timeout_seconds: 9, required: true}
  confinement: standard
  user: "1000:1000"
  working_dir: /srv
  init: true
  stop_signal: SIGQUIT
  extra_hosts: {erp: 192.0.2.7}
  files:
    - {path: /etc/app/app.conf, content: text, mode: "0600", folder: /etc/app}
    - {path: /etc/logo.png, base64: AAEC, read_only: true}
    - {path: /run/secrets/key, secret: KEY, variable: PEM}
  read_only: true
  cap_drop: [ALL]
  cap_add: [CHOWN]
  shm_mb: 8
  disk_mb: 64
  aliases: {postgres: [db]}
  needs:
    postgres: {name: web, owner: true, trusted: true, connections: 1, extensions: [citext],
               init: [{name: a.sql, content: SELECT 1}], accept: {user: a, password: b, database: c},
               database: web_data, locale: C, time_zone: UTC, isolation: serializable}
    valkey: {name: web, memory_mb: 16, evict: true, trusted: true, accept: {password: a}}
    rabbitmq: {name: web, queues: [jobs]}
    bucket: {name: web, public: true, quota_mb: 1}
    login: {name: web, callbacks: [/back]}
    encryption: {name: web}
  schedules: [{name: report, cron: "@daily", command: [report], timezone: UTC, timeout_seconds: 9, retries: 1}]
  routes:
    - {host: web.example.com, path: /web, exact: false, method: GET, end: /end, timeout_ms: 900, retries: 1,
       cache: anonymous, retry_posts: true, retry_timeouts: true, port: 9000, protocol: http, profile: standard}
  limits: [{max: 5, seconds: 9, by: client, count: errors, path: /login, method: POST, statuses: [401]}]
  waf: {mode: block, openapi: sample_shop/openapi.json, ignore: [json.text]}
  scaling:
    min: 1
    max: 2
    metrics: [{name: own, target: 1, query: up}]
    up: {window_seconds: 1, step: 1, pause_seconds: 1}
    down: {window_seconds: 1, step: 1, pause_seconds: 1}
- name: task
  kind: task
  command: [work]
  task: {queue: work, cron: "@daily", timezone: UTC, timeout_seconds: 9, concurrency: 1, retries: 1, warm: 1}
- name: tcp
  kind: tcp
  port: 9000
  publish: {port: 9001, allow: [192.0.2.0/24], connections: 9, idle_seconds: 9, tls: pass, proxy_protocol: true}
- name: once
  singleton: true
  calls: {api: web}
  after: [job]
- name: job
  kind: job
- name: other
  volumes: ["data:/data"]
  needs:
    postgres: {from: database}
    bucket: {from: files}
    mail: {from: mail}
    valkey: {cluster: true}
