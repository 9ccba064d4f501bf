---
name: miniflux

services:
  miniflux:
    image: localhost/freehold-test/miniflux
    container_name: miniflux
    restart: unless-stopped
    ports:
      - "80:8080"
    depends_on:
      db:
        condition: service_healthy
    environment:
      - DATABASE_URL=postgres://reader:example@db/feeds?sslmode=disable
      - RUN_MIGRATIONS=1
      - CREATE_ADMIN=1
      - ADMIN_USERNAME=admin
      - ADMIN_PASSWORD=correct-horse
      - HTTP_CLIENT_USER_AGENT=release-1
    healthcheck:
      test: [CMD, /usr/bin/miniflux, -healthcheck, auto]

  db:
    image: postgres:17-alpine
    restart: unless-stopped
    environment:
      - POSTGRES_USER=reader
      - POSTGRES_PASSWORD=example
      - POSTGRES_DB=feeds
    volumes:
      - feeds:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, -U, reader]
      interval: 10s
      start_period: 30s

volumes:
  feeds:
