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
        description: Maximum number of seconds until a replica, or the one-off container before a deploy, is ready.
        type: int
        default: 60
      service_announce_seconds:
        description: >-
          Number of seconds for which a host announces that it will stop taking requests. The edges, which check every
          second, must notice it within this time.
        type: int
        default: 2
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
      needs_secret:
        description: The passwords for the C(needs) of all services are derived from it (docs/reference/needs.md).
        type: str
        no_log: true
        default: ""
