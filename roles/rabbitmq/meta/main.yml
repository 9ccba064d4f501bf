---
galaxy_info:
  standalone: false
  description: RabbitMQ cluster of quorum queues, over TLS
dependencies:
  - role: topology
