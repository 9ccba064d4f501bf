---
# `image` is one that test_containers.py adds.
- {name: strict, command: &idle [sleep, infinity], drain_seconds: 0, files: [{path: /etc/app.conf, content: strict}]}
- name: plain
  confinement: standard
  image: with-volumes
  command: [sh, -c, mkdir -p /app/cache && exec sleep infinity]
  pre_deploy: [sh, -c, mkdir /app && gosu nobody cat /etc/app.conf /run/secrets/KEY]
  replicas: 2
  drain_seconds: 0
  disk_mb: 64
  shm_mb: 8
  volumes: ["uploads:/srv/my files"]
  writable: [/my cache, /opt/locked/inner]
  needs: {postgres: {}}
  extra_hosts: {erp.example.com: 192.0.2.7}
  files:
    - {path: /etc/app.conf, content: "{{ kept }} $as %it is\n"}
    - {path: /usr/local/bin/start, content: "#!/bin/sh\necho started", mode: "0755"}
    - {path: "/new, odd: folder/bytes", base64: AP8K}
    - {path: /etc/nginx/sites-enabled/a/b.conf, content: b, folder: /etc/nginx/sites-enabled}
    - {path: /srv/my files/in-volume, content: inside}
    - {path: /opt/locked/a, content: a, folder: /opt/locked, read_only: true}
    - {path: /opt/locked.json, content: a, read_only: true}
    - {path: /run/secrets/other-name, secret: KEY}
    - {path: /run/variables/MOTD, content: "two\nlines", variable: MOTD}
- name: switch-user
  confinement: standard
  entrypoint: [sh, -c, '[ "$(id -u)" = 0 ] && exec setpriv --reuid=1000 "$@"; exec "$@"', start]
  command: *idle
  drain_seconds: 0
- name: chosen
  confinement: standard
  image: with-volumes
  command: [sh, -c, "trap 'echo quit >/data/stopped; exit' QUIT; while sleep 0.1; do :; done"]
  volumes: ["chosen:/data"]
  user: "1000:2000"
  working_dir: /not/in image
  init: true
  stop_signal: quit
  read_only: true
  cap_drop: [all]
  cap_add: [CAP_CHOWN]
  disk_mb: 32
- {name: missing, confinement: standard, command: [no-such-program]}
- {name: annotated, image: annotated, command: *idle, drain_seconds: 0}
- name: nginx
  confinement: standard
  command: [nginx, -g, daemon off;]
  stop_signal: SIGQUIT
  calls: {web_site: apache, site.example.com: apache}
  files:
    - path: /etc/nginx/sites-enabled/own
      folder: /etc/nginx/sites-enabled
      content: "server { listen 80; access_log /dev/stdout; return 200 delivered; }"
    - path: /etc/nginx/sites-enabled/asking
      folder: /etc/nginx/sites-enabled
      content: "server { listen 81; resolver 127.0.0.11; location / { proxy_pass http://$arg_name:80; } }"
- {name: apache, confinement: standard, command: [apache2ctl, -DFOREGROUND], drain_seconds: 0}
- name: mariadb
  confinement: standard
  volumes: ["database:/data"]
  command:
    - sh
    - -ec
    - |
      install -d -o mysql /run/mysqld
      chown -R mysql: /data
      test -d /data/mysql || gosu mysql mariadb-install-db --datadir=/data
      exec gosu mysql mariadbd --datadir=/data
- name: celery
  confinement: standard
  working_dir: /app
  command: [python3, -m, celery, --app=jobs, worker, --uid=nobody, --concurrency=2]
  files:
    - path: /app/jobs.py
      content: |
        from celery import Celery
        folders = {"data_folder_in": "/var/tmp", "data_folder_out": "/var/tmp", "control_folder": "/tmp/control"}
        app = Celery(broker="filesystem://", backend="file:///tmp", broker_transport_options=folders)

        @app.task
        def add(a, b):
            return a + b
- name: checked
  confinement: standard
  command: *idle
  drain_seconds: 0
  user: "1000"
  working_dir: /tmp/own
  files: [{path: /run/variables/MOTD, content: "two\nlines", variable: MOTD}]
  writable: ["/scratch:100", /cache, "/tmp:8"]
  start_check:
    timeout_seconds: 3
    command:
      - sh
      - -c
      - |-
        : hunter2; echo "$(id -u) $PWD $MOTD" >>/tmp/tried; echo hunter2; if [ -e /tmp/hang ]; then sleep 999; fi
        test -e /tmp/healthy
- {name: own-check, confinement: standard, image: with-check, command: *idle, drain_seconds: 0,
   start_check: {of_image: true, listens: true}}
- {name: unchecked, confinement: standard, image: with-check, command: *idle, drain_seconds: 0}
- {name: lenient, command: *idle, drain_seconds: 0, start_check: {command: [no-such-program], required: false}}
- name: crashing
  command: [sh, -c, "test -e /data/fixed && exec sleep infinity"]
  volumes: ["crashing:/data"]
  drain_seconds: 0
