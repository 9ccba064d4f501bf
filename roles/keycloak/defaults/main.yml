---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
keycloak_heap_mb: 256
keycloak_start_seconds: 300

# Rules for users.
keycloak_sign_up: true
keycloak_password_policy: length(12) and maxLength(128) and notUsername and notEmail and passwordHistory(3)
keycloak_failed_logins: 10
keycloak_access_token_seconds: 300
keycloak_session_idle_seconds: 1800
keycloak_session_seconds: 36000

# Roles of the realm. New users get those in `keycloak_sign_up_roles`.
keycloak_roles:
  - {name: customer, description: Orders and sees their own orders}
  - {name: operator, description: Runs the shop and sees everybody's orders}
keycloak_sign_up_roles: [customer]

# Scopes, each with the audience that it adds to access tokens.
keycloak_client_scopes:
  - {name: orders, audience: orders}

# Clients for programs. They log in with a secret, and are customers or operators themselves.
keycloak_machines:
  - {name: smoke, secret: "{{ keycloak_smoke_secret }}", roles: [customer], scopes: [orders]}

# Clients for services whose users log in with a browser (authorization code with PKCE). The service knows the secret.
keycloak_browsers:
  - name: orders-web
    secret: "{{ orders_oidc_client_secret }}"
    redirect_uris: ["{{ topology_url }}/login/callback"]
    scopes: [orders]

# Further settings of the realm, with the names of Keycloak's RealmRepresentation.
keycloak_realm_settings: {}

keycloak_admin_secret: ""
keycloak_admin_secrets_previous: []
keycloak_database_password: ""
keycloak_smoke_secret: ""
orders_oidc_client_secret: ""
