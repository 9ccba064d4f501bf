---
name: hello

services:
  web:
    build: app
    ports: ["8000:8000"]
    environment:
      API_TOKEN: first

  pool:
    build: app
    deploy: {replicas: 3}
    x-freehold: {port: 8000, routes: [{path: /pool}]}
