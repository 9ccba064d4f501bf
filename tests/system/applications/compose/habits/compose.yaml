---
name: habits

x-program: &program
  build: program
  restart: unless-stopped

services:
  web:
    <<: *program
    ports: ["8000:9000"]
    networks: [front, back]
    environment:
      NAME: habits web
    extra_hosts: ["legacy:198.51.100.7"]
    secrets: [token]
    configs:
      - {source: motto, target: /etc/motto}
    volumes:
      - ./templates:/app/templates:ro
    depends_on: [db, redis]

  api:
    <<: *program
    expose: ["9000"]
    networks: [back]
    environment:
      NAME: habits api
    volumes:
      - ./api.ini:/etc/api.ini:ro
    healthcheck:
      test: [CMD, curl, --fail, "http://localhost:9000/"]

  guest:
    <<: *program
    networks: [front]
    environment:
      NAME: habits guest
    user: "1000:1000"
    working_dir: /srv
    init: true
    read_only: true
    cap_drop: [ALL]
    shm_size: 128mb

  keeper:
    <<: *program
    networks: [back]
    environment:
      NAME: habits keeper release-1
    volumes:
      - "./data:/srv/my files"

  migrate:
    build: program
    networks: [back]
    command: ./migrate

  db:
    image: pgvector/pgvector:pg17
    networks: [back]
    environment:
      POSTGRES_PASSWORD: example
    volumes:
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro

  redis:
    image: redis:7.2-alpine
    networks: [back]

networks:
  front:
  back:

secrets:
  token:
    file: token.txt

configs:
  motto:
    content: "{{ 6 * 7 }} $$HOME %h"
