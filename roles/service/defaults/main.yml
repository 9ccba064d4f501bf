---
service_ready_seconds: 60
service_announce_seconds: 2
service_trial_seconds: 30
service_deploying: []
service_report: ""
service_volumes_from_backup: false
service_secrets: {}
service_compose_grants: []
needs_secret: ""
