---
name: django

x-django: &django
  build: .
  image: board
  restart: unless-stopped
  env_file:
    - envs/django
    - envs/postgres
  depends_on:
    migrate:
      condition: service_completed_successfully
    redis:
      condition: service_started

services:
  web:
    <<: *django
    command: gunicorn --bind 0.0.0.0:5000 --workers 2 board.wsgi
    ports:
      - "8000:5000"

  celeryworker:
    <<: *django
    command: celery --app board.tasks worker --loglevel INFO

  celerybeat:
    <<: *django
    command: celery --app board.tasks beat --loglevel INFO

  migrate:
    <<: *django
    command: python3 -m django migrate --noinput
    restart: "no"
    depends_on:
      - postgres

  postgres:
    image: docker.io/postgres:17
    env_file:
      - envs/postgres
    volumes:
      - postgres_data:/var/lib/postgresql/data

  redis:
    image: docker.io/redis:7.2

volumes:
  postgres_data: {}
