---
argument_specs:
  main:
    short_description: >-
      Base setup of every host: hardened SSH, time synchronisation, host names and a persistent journal of limited size
    options:
      base_ntp_servers:
        description: Time servers. If the list is empty, hosts use Debian's pool.
        type: list
        elements: str
        default: []
      base_apt_sources:
        description: >-
          Sources of packages in addition to Debian's, for a newer PostgreSQL or RabbitMQ. A source replaces only those
          of Debian's packages that it names.
        type: list
        elements: dict
        default: []
        options:
          url:
            description: Address of the apt repository. Its component C(main) is used.
            type: str
            required: true
          suite:
            description: Name of the suite, such as C(trixie) or C(trixie-pgdg).
            type: str
            required: true
          key:
            description: The public PGP key that signs it, as text, or the path of a keyring on the hosts.
            type: str
            required: true
          packages:
            description: Packages to take from it, as C(NAME) or C(NAME=VERSION). C(*) stands for any text.
            type: list
            elements: str
            default: []
      base_automatic_updates:
        description: >-
          With C(daily), each host installs Debian's updates with unattended-upgrades, at a time of its own. The
          platform's packages wait for C(freehold update). C(never) turns unattended-upgrades off.
        type: str
        choices: [daily, never]
        default: daily
      base_journal_max_mb:
        description: Maximum disk space for the journal of a host, in MiB. The oldest entries are deleted first.
        type: int
        default: 256
      base_ssh_settings:
        description: >-
          Settings of the SSH server, as in sshd_config, that take precedence over those of this role. For example,
          clients without Curve25519 need C({KexAlgorithms: +ecdh-sha2-nistp256}).
        type: dict
        default: {}
      base_rollback_seconds:
        description: >-
          How long a host waits, after a change of its SSH server, for Ansible to log in again. Then it restores the
          previous configuration.
        type: int
        default: 60
