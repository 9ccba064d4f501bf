---
argument_specs:
  main:
    short_description: Encrypted backups at two places, with a restore test every night
    description:
      - pgBackRest backs up PostgreSQL and its WAL. rclone copies etcd, RabbitMQ's definitions, the controller's state,
        the buckets and the images.
      - Runs before the role patroni. Its C(service.yml) starts the timers, once everything else runs.
      - Optional. Does nothing if C(backup_passphrase) or C(swift_secret) is empty.
    options:
      backup_offsite:
        description: >-
          The off-site storage, outside of the platform (docs/operate/backups.md). For S3 it has C(url), C(access_key),
          C(secret_key), and optionally C(region) and C(ca). For SFTP it has C(url), C(private_key) and C(host_key).
        type: dict
        default: {}
      backup_minutes:
        description: Minutes between two backups. WAL is archived all the time.
        type: int
        default: 60
      backup_full_days:
        description: Days between two full backups of PostgreSQL. The others are incremental.
        type: int
        default: 7
      backup_keep_days:
        description: How many days a restore can go back, at least.
        type: int
        default: 14
      backup_test_hour:
        description: Hour of the host's clock in which the nightly restore test starts.
        type: int
        default: 3
      backup_wal_queue_mb:
        description: >-
          Maximum size of the compressed WAL that waits for a place that is down, in MiB. Beyond it, the place misses
          WAL, so that the disk does not fill up.
        type: int
        default: 1024
      backup_passphrase:
        description: Passphrase that encrypts the backups. Change it with C(freehold secrets rotate).
        type: str
        no_log: true
        default: ""
      backup_passphrases_previous:
        description: >-
          Earlier values of C(backup_passphrase), the newest first, for the vault. Never remove the last one, because
          the key of all backups comes from it.
        type: list
        elements: str
        default: []
