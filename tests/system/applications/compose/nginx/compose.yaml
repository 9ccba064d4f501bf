---
name: nginx

services:
  proxy:
    image: localhost/freehold-test/nginx
    restart: always
    ports:
      - "80:80"
    volumes:
      - ./proxy/site.conf:/etc/nginx/conf.d/default.conf:ro
    depends_on:
      - api

  api:
    build: api
    restart: always
    secrets:
      - db-password
    depends_on:
      - db

  db:
    image: postgres:17
    restart: always
    environment:
      POSTGRES_DB: notes
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    secrets:
      - db-password
    volumes:
      - db-data:/var/lib/postgresql/data

volumes:
  db-data:

secrets:
  db-password:
    file: db/password.txt
