---
argument_specs:
  main:
    short_description: Containers of the services, as systemd units, with a network for each service
    description:
      - Starts the missing replicas of the variable `services`. It never changes the image of a running service; use
        ansible/deploy.yml for that.
      - etcd stores which image a service runs. The inventory only sets the first one.
    options:
      service_ready_seconds:
        description: >-
          Maximum number of seconds until a replica, or the one-off container before a deploy, is ready. A service can
          have its own C(start_seconds).
        type: int
        default: 60
      service_announce_seconds:
        description: >-
          Number of seconds for which a host announces that it will stop taking requests. The edges, which check every
          second, must notice it within this time.
        type: int
        default: 2
      service_trial_seconds:
        description: Number of seconds for which a new replica must keep running. Otherwise all hosts go back.
        type: int
        default: 30
      service_report:
        description: >-
          File on the controller that gets the broken services, in JSON. The playbook then ends without a failure.
          C(freehold) sets it, to report them after its other work.
        type: str
        default: ""
      service_deploying:
        description: >-
          Services that ansible/deploy.yml deploys afterwards, given on the command line of site.yml. Their files are
          written, but their replicas keep running with the previous ones, since an image may not know the settings of
          the next one.
        type: list
        elements: str
        default: []
      service_volumes_from_backup:
        description: >-
          Whether a volume may move without its old host, and lose what has changed since its last backup. Set it for
          one run.
        type: bool
        default: false
      service_secrets:
        description: >-
          The versions of each service's own secrets. C(freehold secrets set) keeps them in the vault. Do not set it
          yourself.
        type: dict
        default: {}
      service_compose_grants:
        description: >-
          What Compose files may use outside their own project. C(freehold deploy) checks it, and prints each missing
          line (docs/deploy/compose.md).
        type: list
        elements: dict
        default: []
        options:
          project:
            description: Name of the Compose project.
            type: str
            required: true
          secret:
            description: A variable of the inventory, for C(secrets) and C(pre_deploy_secrets).
            type: str
          service:
            description: A name for one of its services, with the secrets that the vault has under that name.
            type: str
          postgres:
            description: A database.
            type: str
          valkey:
            description: A Valkey.
            type: str
          rabbitmq:
            description: A virtual host.
            type: str
          bucket:
            description: A bucket.
            type: str
          login:
            description: A client at Keycloak.
            type: str
          encryption:
            description: An encryption key.
            type: str
          volume:
            description: A volume.
            type: str
          external:
            description: An entry of C(external).
            type: str
          calls:
            description: A service outside the project that its services may call.
            type: str
          egress:
            description: An address with its port, or a target that the inventory adds to C(topology_endpoints).
            type: str
          extension:
            description: An extension of PostgreSQL that only a superuser may create.
            type: str
          quota_mb:
            description: Maximum C(quota_mb) of each bucket, above C(swift_default_quota_mb). With 0, any is allowed.
            type: int
          disk_mb:
            description: Maximum C(disk_mb) of each service, above its default of 4096. With 0, any is allowed.
            type: int
          queues:
            description: Maximum number of C(queues) of each need, above C(rabbitmq_max_queues). With 0, any is allowed.
            type: int
          route:
            description: A host name and path whose requests another service gets.
            type: str
          path:
            description: A file or folder on the controller, relative to the project's folder.
            type: str
          source:
            description: Another repository or folder from which the project may be deployed. C(*) matches any text.
            type: str
      needs_secret:
        description: The passwords for the C(needs) of all services are derived from it (docs/reference/services.md).
        type: str
        no_log: true
        default: ""
