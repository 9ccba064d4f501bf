---
name: timed

services:
  web:
    build: app
    ports: ["8000:8000"]
    depends_on: [db]

  db:
    image: postgres:17
