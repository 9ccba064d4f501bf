---
argument_specs:
  main:
    short_description: Container registry with the images of the services
    description:
      - Listens on loopback. The controller pushes images through SSH. App hosts and the other registries pull them
        through the host proxy.
      - Each host of the group registry stores all images, so any one of them is enough.
      - A timer copies the images that a registry lacks from the others, and removes old ones.
    options:
      registry_push_seconds:
        description: Maximum number of seconds for the download of one image, or for a push that makes no progress.
        type: int
        default: 300
