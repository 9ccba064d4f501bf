---
argument_specs:
  main:
    short_description: Certificate authority on the controller, and the renewal of certificates on every host
    options:
      pki_authority_days:
        description: Number of days for which a new CA is valid.
        type: int
        default: 3650
