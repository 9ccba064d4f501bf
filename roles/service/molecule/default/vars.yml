---
# A service that is not the order service. It uses the same image only for its Python, and runs a server of the standard
# library. It has two hosts, of which this scenario has one, with half of the replicas.
service_echo:
  name: echo
  number: 7
  image: "{{ topology_service_images.orders }}"
  kind: web
  hosts: app
  scaling: {min: 4, max: 8, metrics: [{name: in_flight, target: 5}]}
  port: 8070
  health: /
  drain_seconds: 2
  memory_mb: 64
  settings: {GREETING: "at {gateway}"}
  secrets: [orders_hmac_key]
  egress: []
  command: [python3, -m, http.server, "8070", --directory, /tmp]
  routes: []
service_standard: {confinement: standard, user: root, disk_mb: 32, files: [{path: /etc/echo.conf, content: delivered}]}
services: ["{{ service_echo }}"]
