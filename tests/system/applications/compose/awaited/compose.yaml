---
name: awaited

services:
  # It answers 404 until its own check has set it up, which takes 20 s.
  store:
    image: localhost/freehold-test/python
    command: [python3, -m, http.server, --directory=/tmp, "8000"]
    restart: always
    expose: ["8000"]
    stop_grace_period: 1s
    healthcheck:
      test: sleep 20 && touch /tmp/ready

  migrate:
    image: localhost/freehold-test/python
    restart: on-failure
    depends_on:
      store: {condition: service_healthy}
    command:
      - python3
      - -c
      - |
        import urllib.request
        urllib.request.urlopen("http://store:8000/ready")
        assert "release-1" != "fails", "the job fails"
