---
firewall_rollback_seconds: 60
firewall_new_connections_per_source: 200
