---
base_ntp_servers: []
base_apt_sources: []
base_automatic_updates: daily
base_journal_max_mb: 256
base_ssh_settings: {}
base_rollback_seconds: 60
