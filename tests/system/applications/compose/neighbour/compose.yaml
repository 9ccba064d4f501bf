---
name: neighbour

services:
  api:
    build: program
    ports: ["8000:9000"]
    environment:
      NAME: neighbour api
    depends_on: [db]

  db:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD: example
