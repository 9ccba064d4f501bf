---
argument_specs:
  main:
    short_description: Keycloak, for sign-up, login and access tokens
    description:
      - Listens on loopback only. The host proxy of its host accepts requests from the edge and from the host proxies of
        services. The edge forwards only requests for the realm's pages, so the administration cannot be reached from
        outside.
      - Its database is in PostgreSQL, which it reaches through the host proxy. Several hosts form one cluster over that
        database.
      - These variables define the realm. Users and their sessions stay as they are.
    options:
      keycloak_heap_mb:
        description: Maximum heap size of Java in MiB. The process needs about 250 MB in addition.
        type: int
        default: 256
      keycloak_start_seconds:
        description: >-
          Maximum time for a start, including the creation of the database tables, in seconds. It also limits each
          request that configures the realm.
        type: int
        default: 300
      keycloak_sign_up:
        description: Whether anybody can create an account. By default, only if C(topology_application) asks for it.
        type: bool
        default: "{{ topology_application.keycloak_sign_up | default(false) }}"
      keycloak_operators_second_factor:
        description: >-
          Whether everybody with a role C(freehold-*) needs a one-time password (TOTP) to log in. They set it up at
          their next login.
        type: bool
        default: true
      keycloak_password_policy:
        description: Rules for passwords, in Keycloak's syntax.
        type: str
        default: length(12) and maxLength(128) and notUsername and notEmail and passwordHistory(3)
      keycloak_failed_logins:
        description: >-
          Number of wrong passwords after which an account is locked. The lock lasts longer each time, up to 15 minutes.
        type: int
        default: 10
      keycloak_access_token_seconds:
        description: >-
          How long an access token is valid, in seconds. A permission that you take from a user still works for this
          long.
        type: int
        default: 300
      keycloak_session_idle_seconds:
        description: Time without use after which a login session ends, in seconds.
        type: int
        default: 1800
      keycloak_session_seconds:
        description: Maximum length of a login session, in seconds.
        type: int
        default: 36000
      keycloak_refresh_token_retries:
        description: >-
          How often a service may send a refresh token again, as long as it has not used a newer one. With 0, a lost
          answer logs the user out.
        type: int
        default: 3
      keycloak_roles:
        description: Roles of the realm. A role that you remove from the list stays in Keycloak, and users keep it.
        type: list
        elements: dict
        default:
          - name: customer
            description: Uses the services
          - name: operator
            description: Operates the services and sees everybody's data
        options:
          name:
            description: Name of the role, as in tokens.
            type: str
            required: true
          description:
            description: Description of the role.
            type: str
            required: true
      keycloak_sign_up_roles:
        description: Roles that a new user gets.
        type: list
        elements: str
        default: [customer]
      keycloak_client_scopes:
        description: Scopes that clients can have. A scope that you remove from the list stays in Keycloak.
        type: list
        elements: dict
        default: "{{ topology_application.keycloak_client_scopes | default([]) }}"
        options:
          name:
            description: Name of the scope.
            type: str
            required: true
          audience:
            description: >-
              Audience that the scope adds to C(aud) of access tokens. The service with this name accepts only such
              tokens.
            type: str
            required: true
      keycloak_machines:
        description: >-
          Clients for programs, which log in with a secret of their own (client credentials). A client that you remove
          from the list stays in Keycloak.
        type: list
        elements: dict
        default: "{{ topology_application.keycloak_machines | default([]) }}"
        options:
          name:
            description: Its C(client_id).
            type: str
            required: true
          secret:
            description: Its secret.
            type: str
            no_log: true
            required: true
          roles:
            description: Roles of the realm that it has. All others are removed.
            type: list
            elements: str
            default: []
          scopes:
            description: Scopes that its tokens have.
            type: list
            elements: str
            default: []
      keycloak_browsers:
        description: >-
          Clients for services whose users log in with a browser (authorization code with PKCE). A client that you
          remove from the list stays in Keycloak.
        type: list
        elements: dict
        default: "{{ topology_application.keycloak_browsers | default([]) }}"
        options:
          name:
            description: Its C(client_id).
            type: str
            required: true
          secret:
            description: Its secret, which the service needs too.
            type: str
            no_log: true
            required: true
          redirect_uris:
            description: Addresses to which Keycloak can send the browser back after a login. They must match exactly.
            type: list
            elements: str
            required: true
          scopes:
            description: Scopes that its tokens have.
            type: list
            elements: str
            default: []
      keycloak_own_audiences:
        description: >-
          Whether the access tokens of a client of C(needs.login) have its name in C(aud), so that its service can
          refuse the tokens of other services.
        type: bool
        default: true
      keycloak_realm_settings:
        description: >-
          Further settings of the realm, with the names of Keycloak's RealmRepresentation. They take precedence over
          those of this role.
        type: dict
        default: {}
      keycloak_keys_cache_seconds:
        description: >-
          How long your services keep Keycloak's public keys before they read them again, in seconds.
          C(freehold secrets rotate) waits this long before it uses a new key, and after it has deleted the old one.
        type: int
        default: 330
      keycloak_keys_name:
        description: >-
          Name of the last rotation of the signing keys. C(freehold secrets rotate) keeps it in the vault. Do not set it
          yourself. If Keycloak has other keys, as after a restore of its database, it gets new ones at once.
        type: str
        default: ''
      keycloak_admin_secret:
        description: Secret of the client C(freehold) in the realm C(master), with which this role manages Keycloak.
        type: str
        no_log: true
        default: ''
      keycloak_admin_secrets_previous:
        description: >-
          Earlier values of C(keycloak_admin_secret), for the vault. If Keycloak has one of them, as after a restore of
          its database, it gets the current one.
        type: list
        elements: str
        default: []
      keycloak_database_password:
        description: Password of the database role C(keycloak).
        type: str
        no_log: true
        default: ''
