---
name: other

services:
  web:
    build: app
    ports: ["8000:8000"]
