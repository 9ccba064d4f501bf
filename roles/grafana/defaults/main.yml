---
grafana_dashboard_files: []
grafana_memory_mb: 384

grafana_admin_password: ""
grafana_secret_key: ""
grafana_oidc_client_secret: ""
