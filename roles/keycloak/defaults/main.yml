---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
keycloak_heap_mb: 256
keycloak_start_seconds: 300

# Rules for users.
keycloak_sign_up: "{{ topology_application.keycloak_sign_up | default(false) }}"
keycloak_operators_second_factor: true
keycloak_password_policy: length(12) and maxLength(128) and notUsername and notEmail and passwordHistory(3)
keycloak_failed_logins: 10
keycloak_access_token_seconds: 300
keycloak_session_idle_seconds: 1800
keycloak_session_seconds: 36000
keycloak_refresh_token_retries: 3

# Roles of the realm. New users get those in `keycloak_sign_up_roles`.
keycloak_roles:
  - {name: customer, description: Uses the services}
  - {name: operator, description: Operates the services and sees everybody's data}
keycloak_sign_up_roles: [customer]

# Scopes, each with the audience that it adds to access tokens.
keycloak_client_scopes: "{{ topology_application.keycloak_client_scopes | default([]) }}"

# Clients for programs. They log in with a secret, and are customers or operators themselves.
keycloak_machines: "{{ topology_application.keycloak_machines | default([]) }}"

# Clients for services whose users log in with a browser (authorization code with PKCE). The service knows the secret.
keycloak_browsers: "{{ topology_application.keycloak_browsers | default([]) }}"

# Whether access tokens of a client of `needs.login` name that client as an audience.
keycloak_own_audiences: true

keycloak_realm_settings: {}

# Keys that sign tokens. The sample shop reads them again after 330 s at the latest.
keycloak_keys_cache_seconds: 330
keycloak_keys_name: ""

keycloak_admin_secret: ""
keycloak_admin_secrets_previous: []
keycloak_database_password: ""
