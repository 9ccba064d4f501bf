---
backup_offsite: {}
backup_minutes: 60
backup_full_days: 7
backup_keep_days: 14
backup_test_hour: 3
backup_wal_queue_mb: 1024

backup_passphrase: ""
backup_passphrases_previous: []
