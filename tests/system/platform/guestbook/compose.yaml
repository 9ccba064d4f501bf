---
name: guestbook

x-program: &program
  build: .
  mem_limit: 96m
  stop_grace_period: 1s
  environment:
    DATABASE_URL: postgres://book:local@db/book?sslmode=disable
    QUEUE_HOST: queue
    QUEUE_PASSWORD: ""
    GREETING: "{{ 6 * 7 }} $$HOME"
    SIGNING_KEY: ${SIGNING_KEY:?}

services:
  web:
    <<: *program
    command: web
    ports: ["8080:80"]
    tmpfs: /scratch
    volumes: ["starts:/srv/starts"]
    healthcheck:
      test: [CMD, python3, -c, "import urllib.request as r; r.urlopen('http://localhost/guestbook/version')"]
    depends_on:
      migrate: {condition: service_completed_successfully}
    x-freehold:
      routes: [{path: /guestbook/}]
  worker:
    <<: *program
    command: work
    depends_on: [db, queue]
  migrate:
    <<: *program
    command: migrate
    depends_on: [db]
  db:
    image: postgres:17
    environment: [POSTGRES_USER=book, POSTGRES_PASSWORD=local]
    volumes: ["data:/var/lib/postgresql/data"]
  queue:
    image: redis:7.2
    x-freehold: {memory_mb: 16}

volumes:
  data:
  starts:
