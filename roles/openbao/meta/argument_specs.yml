---
argument_specs:
  main:
    short_description: OpenBao, which encrypts and decrypts data for services
    description:
      - Runs on the hosts of the group C(identity), behind the host proxy, while a service needs C(encryption).
      - >-
        Each server gets the same keys from its configuration, and stores nothing
        (docs/decisions/0041-rotation-in-three-steps.md).
    options:
      openbao_program:
        description: >-
          The file C(bao) on the controller, for hosts that lack it. If empty, it is downloaded from OpenBao's makers.
        type: str
        default: ""
      openbao_secret:
        description: >-
          Secret from which the newest version of each key is derived. Without it, encrypted data is lost.
        type: str
        no_log: true
        default: ""
      openbao_secrets_previous:
        description: >-
          Earlier values of C(openbao_secret), the newest first. Each gives an earlier version of the keys, so never
          remove one.
        type: list
        elements: str
        default: []
