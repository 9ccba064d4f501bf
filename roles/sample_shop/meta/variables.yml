---
# Only the preflight and `freehold docs` read this file, as with topology. app/platform.yml has the defaults.
argument_specs:
  shared:
    short_description: The variables of the sample shop, from app/platform.yml
    options:
      sample_shop_if_enabled:
        description: The value of C(topology_application) that includes the sample shop.
        type: dict
      sample_shop_enabled:
        description: >-
          Whether the platform has the sample shop, with its database, queues, bucket, users, alerts and dashboards.
          If false, its secrets are not needed. Data that exists is not deleted.
        type: bool
      sample_shop_encryption:
        description: >-
          Key for personal data. C(local) is C(orders_field_key), in the containers. C(platform) is a key in OpenBao.
          C(both) writes with the first and reads with both; use it between the two (app/docs/operations.md).
        type: str
        choices: [local, both, platform]
      sample_shop_cache:
        description: Whether the edge caches the catalogue and the static files.
        type: bool
      sample_shop_waf:
        description: Mode of the WAF for the shop, C(off), C(report) or C(block).
        type: raw
      sample_shop_receipts:
        description: Whether a task writes a PDF receipt for each settled order (app/docs/operations.md).
        type: bool
      sample_shop_receipts_task:
        description: The entry of this task, with the keys of C(services).
        type: dict
      sample_shop_application:
        description: What the roles create for the sample shop, by the variable that each list is for.
        type: dict
      topology_order_services:
        description: The entries of C(services) for the sample shop, which are the default.
        type: list
        elements: dict
      topology_orders_replicas:
        description: >-
          Minimum number of replicas of each part of the sample shop. The default is one on each app host, from 2 to 4
          in total.
        type: int
      topology_orders_archive:
        description: >-
          OCI archive with the first image of the order service, on the controller. Empty, if the registries get it from
          elsewhere.
        type: str
      topology_orders_settings:
        description: >-
          Environment variables of the order service. {gateway} becomes the address of the host proxy in the service's
          network.
        type: dict
      topology_orders_identity:
        description: Environment variables of the order service for access tokens and login.
        type: dict
      topology_orders_database_url:
        description: PostgreSQL URL of the order service. PORT becomes the port for writing or for reading.
        type: str
      topology_orders_rabbitmq_nodes:
        description: RabbitMQ brokers of the order service, each as ADDRESS:PORT.
        type: list
        elements: str
      topology_orders_valkey_nodes:
        description: Addresses of the Valkey hosts to which the order service connects first. They name the others.
        type: list
        elements: str
      orders_database_password:
        description: Password of the order service's role.
        type: str
        no_log: true
      orders_owner_database_password:
        description: Password of the role that owns and migrates the order service's schema.
        type: str
        no_log: true
      orders_rabbitmq_password:
        description: Password of the order service's user.
        type: str
        no_log: true
      orders_valkey_password:
        description: Password of the order service's user.
        type: str
        no_log: true
      orders_oidc_client_secret:
        description: Secret of the client C(orders-web), with which users of the order service log in.
        type: str
        no_log: true
      keycloak_smoke_secret:
        description: Secret of the client C(smoke), with which C(freehold up) places test orders.
        type: str
        no_log: true
