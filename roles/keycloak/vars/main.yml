---
# Its part of the host's memory. validate.yml adds them up.
__keycloak_budget_mb: "{{ keycloak_heap_mb + 300 }}"

__keycloak_artifact:
  name: keycloak
  version: 26.7.3
  file: keycloak-26.7.3.tar.gz
  sha256: 77657f30b7e90d70f727712ce1c967f430fd6a5e9f458d32d8c6df0635345f47
  release: https://github.com/keycloak/keycloak/releases/download/26.7.3/keycloak-26.7.3.tar.gz
  maven: org.keycloak:keycloak-quarkus-dist:26.7.3:tar.gz

__keycloak_packages: [openjdk-21-jre-headless]
__keycloak_home: "/opt/keycloak-{{ __keycloak_artifact.version }}"
# With only Java's fast compiler, the build takes half the CPU time.
__keycloak_java_options: -XX:TieredStopAtLevel=1 -XX:-UseG1GC -XX:+UseSerialGC
# Options that are fixed when Keycloak is built. Starts are faster, because they need no build.
__keycloak_build: [--db=postgres, --health-enabled=true, --metrics-enabled=true, --http-relative-path=/auth]
__keycloak_config_dir: /etc/keycloak
# Keycloak reads this file from its folder conf.
__keycloak_cluster_file: cluster.xml
__keycloak_listen: {address: 127.0.0.1, port: 8080, management_port: 9000}
__keycloak_url: "http://{{ __keycloak_listen.address }}:{{ __keycloak_listen.port }}/auth"
__keycloak_ready: "http://{{ __keycloak_listen.address }}:{{ __keycloak_listen.management_port }}/auth/health/ready"
# The client that Keycloak creates in the realm master at its first start.
__keycloak_admin: freehold
# The host proxy finds the primary, so targetServerType is any. With Keycloak's own default, primary, the driver asks
# PgBouncer whether the server is a standby. After a promotion, PgBouncer still reports the previous state
# (https://github.com/pgbouncer/pgbouncer/issues/859), so Keycloak would find no primary.
__keycloak_database: >-
  jdbc:postgresql://postgres.{{ topology_domain }}:{{ topology_ports.postgres_read_write
  }}/keycloak?sslmode=verify-full&sslrootcert={{ topology_ca_file
  }}&connectTimeout=2&socketTimeout=30&tcpKeepAlive=true&targetServerType=any

__keycloak_directories:
  - {path: "{{ __keycloak_config_dir }}", group: keycloak, mode: "0750"}
  - {path: /var/lib/keycloak, owner: keycloak, group: keycloak, mode: "0750"}
  - {path: "{{ __keycloak_home }}/data", owner: keycloak, group: keycloak, mode: "0750"}
__keycloak_files:
  - src: keycloak.conf.j2
    dest: "{{ __keycloak_config_dir }}/keycloak.conf"
    group: keycloak
    mode: "0640"
    secret: true
  - {src: cluster.xml.j2, dest: "{{ __keycloak_home }}/conf/{{ __keycloak_cluster_file }}"}
  - {src: keycloak.service.j2, dest: /etc/systemd/system/keycloak.service}

# Names are those of Keycloak's RealmRepresentation, times are seconds.
__keycloak_realm: >-
  {{ __keycloak_own_settings | combine(keycloak_realm_settings, recursive=true) }}
__keycloak_own_settings:
  realm: "{{ topology_issuer | basename }}"
  enabled: true
  sslRequired: all
  registrationAllowed: "{{ keycloak_sign_up }}"
  registrationEmailAsUsername: true
  loginWithEmailAllowed: true
  duplicateEmailsAllowed: false
  editUsernameAllowed: false
  passwordPolicy: "{{ keycloak_password_policy }}"
  bruteForceProtected: true
  permanentLockout: false
  failureFactor: "{{ keycloak_failed_logins }}"
  waitIncrementSeconds: 60
  maxFailureWaitSeconds: 900
  maxDeltaTimeSeconds: 43200
  accessTokenLifespan: "{{ keycloak_access_token_seconds }}"
  ssoSessionIdleTimeout: "{{ keycloak_session_idle_seconds }}"
  ssoSessionMaxLifespan: "{{ keycloak_session_seconds }}"
  # A refresh token ends when a newer one is used. Until then, a service that lost the answer may send it again.
  revokeRefreshToken: true
  refreshTokenMaxReuse: "{{ keycloak_refresh_token_retries }}"
  defaultSignatureAlgorithm: RS256
  eventsEnabled: true
  eventsExpiration: 2592000
  adminEventsEnabled: true
  attributes: {adminEventsExpiration: "2592000"}

__keycloak_operator_roles:
  - {name: freehold-read, description: Reads dashboards and logs}
  - {name: freehold-operate, description: Reads logs and edits dashboards}
  - {name: freehold-administer, description: Reads logs and administers Grafana}

__keycloak_client_scopes: >-
  {%- set scopes = [] -%}
  {%- for scope in keycloak_client_scopes -%}
  {%- set mapper = {'name': 'audience', 'protocol': 'openid-connect', 'protocolMapper': 'oidc-audience-mapper',
                    'config': {'included.custom.audience': scope.audience, 'access.token.claim': 'true',
                               'id.token.claim': 'false', 'introspection.token.claim': 'true'}} -%}
  {%- set _ = scopes.append({'name': scope.name, 'protocol': 'openid-connect',
                             'attributes': {'include.in.token.scope': 'true', 'display.on.consent.screen': 'false'},
                             'protocolMappers': [mapper]}) -%}
  {%- endfor -%}
  {%- if topology_grafana_hosts or topology_log_search_hosts -%}
  {%- set names = {'name': 'role_names', 'protocol': 'openid-connect',
                   'protocolMapper': 'oidc-usermodel-realm-role-mapper',
                   'config': {'claim.name': 'role_names', 'jsonType.label': 'String', 'multivalued': 'true',
                              'id.token.claim': 'true', 'userinfo.token.claim': 'true',
                              'access.token.claim': 'false'}} -%}
  {%- set _ = scopes.append({'name': 'role_names', 'protocol': 'openid-connect',
                             'attributes': {'include.in.token.scope': 'false', 'display.on.consent.screen': 'false'},
                             'protocolMappers': [names]}) -%}
  {%- endif -%}
  {{ scopes }}
# In addition to its own scopes, the tokens of every client have the identity (basic) and the roles. Tokens of programs
# also have the scope service_account, and those of users their email address.
__keycloak_clients: >-
  {%- set clients = [] -%}
  {%- for machine in keycloak_machines -%}
  {%- set _ = clients.append({'clientId': machine.name, 'serviceAccountRoles': machine.roles | default([]),
                              'defaultClientScopes': ['basic', 'roles', 'service_account']
                                                     + machine.scopes | default([]),
                              'optionalClientScopes': [], 'enabled': true, 'publicClient': false,
                              'clientAuthenticatorType': 'client-secret', 'serviceAccountsEnabled': true,
                              'standardFlowEnabled': false, 'implicitFlowEnabled': false,
                              'directAccessGrantsEnabled': false, 'fullScopeAllowed': true, 'redirectUris': []}) -%}
  {%- endfor -%}
  {%- for browser in __keycloak_browsers -%}
  {%- set _ = clients.append({'clientId': browser.name,
                              'defaultClientScopes': ['basic', 'roles', 'email'] + browser.scopes | default([]),
                              'optionalClientScopes': [], 'enabled': true, 'publicClient': false,
                              'clientAuthenticatorType': 'client-secret', 'serviceAccountsEnabled': false,
                              'standardFlowEnabled': true, 'implicitFlowEnabled': false,
                              'directAccessGrantsEnabled': false, 'fullScopeAllowed': true,
                              'attributes': {'pkce.code.challenge.method': 'S256'}
                                            if browser.pkce | default(true) else {},
                              'ownAudience': browser.own_audience | default(false),
                              'redirectUris': browser.redirect_uris, 'webOrigins': []}) -%}
  {%- endfor -%}
  {{ clients }}
# Grafana and the log search only admit operators, so they need the roles of a user.
__keycloak_browsers: >-
  {{ keycloak_browsers
     + topology_needs.clients
       | freehold.platform.needs_clients(needs_secret | default(''), own_audiences=keycloak_own_audiences | bool)
     + ([{'name': 'grafana', 'secret': grafana_oidc_client_secret | default(''), 'scopes': ['role_names'],
          'redirect_uris': [topology_operators_url ~ '/grafana/login/generic_oauth']}]
        if topology_grafana_hosts else [])
     + ([{'name': 'victorialogs', 'secret': oauth2_proxy_client_secret | default(''), 'scopes': ['role_names'],
          'redirect_uris': [topology_operators_url ~ '/select/oauth2/callback']}]
        if topology_log_search_hosts else []) }}
__keycloak_client_secrets: >-
  {{ dict((keycloak_machines + __keycloak_browsers) | map(attribute='name')
     | zip((keycloak_machines + __keycloak_browsers) | map(attribute='secret'))) }}
__keycloak_client_names: "{{ (keycloak_machines + __keycloak_browsers) | map(attribute='name') | list }}"

# Names that no need can have.
__keycloak_taken:
  keycloak_machines: "{{ keycloak_machines | map(attribute='name') }}"
  keycloak_browsers: "{{ keycloak_browsers | map(attribute='name') }}"
  the platform: [account, account-console, admin-cli, broker, grafana, realm-management, security-admin-console,
                 victorialogs]
# With such a name as its audience, a need's tokens would pass at another service.
__keycloak_taken_audiences:
  "an audience of keycloak_client_scopes (`keycloak_own_audiences: false` allows that)": >-
    {{ keycloak_client_scopes | map(attribute='audience') if keycloak_own_audiences | bool else [] }}
__keycloak_clashes: >-
  {{ topology_needs
     | freehold.platform.needs_clashes('login', __keycloak_taken | combine(__keycloak_taken_audiences)) }}
__keycloak_rules:
  - that: __keycloak_clashes | length == 0
    msg: "services: {{ __keycloak_clashes | join('. ') }}. Give the need another `name`."
  - that: keycloak_admin_secret | length > 0
    msg: "keycloak_admin_secret is empty. {{ __topology_secret_advice }}"
  - that: keycloak_database_password | length > 0
    msg: "keycloak_database_password is empty. {{ __topology_secret_advice }}"
  - that: keycloak_machines | rejectattr('secret') | length == 0
    msg: >-
      keycloak_machines: `secret` is empty for {{ keycloak_machines | rejectattr('secret') | map(attribute='name') |
      join(', ') }}. In the lab `freehold up` generates keycloak_NAME_secret; elsewhere set it in
      inventories/NAME/group_vars/all/vault.yml.
  - that: __keycloak_browsers | rejectattr('secret') | length == 0
    msg: >-
      keycloak_browsers: `secret` is empty for {{ __keycloak_browsers | rejectattr('secret') | map(attribute='name') |
      join(', ') }}. In the lab `freehold up` generates NAME_oidc_client_secret; elsewhere
      set it in inventories/NAME/group_vars/all/vault.yml.
  - that: >-
      keycloak_browsers | map(attribute='redirect_uris') | flatten | reject('match', 'https://[^/*]+/[^*]*$')
      | length == 0
    msg: >-
      keycloak_browsers: redirect_uris must have the form https://NAME/PATH (not {{ keycloak_browsers |
      map(attribute='redirect_uris') | flatten | reject('match', 'https://[^/*]+/[^*]*$') | join(', ') }}). Wildcards
      are refused, because login codes could be sent elsewhere.
  - that: __keycloak_client_names | unique | length == __keycloak_client_names | length
    msg: >-
      keycloak_machines, keycloak_browsers: names must be unique (they are
      {{ __keycloak_client_names | sort | join(', ') }}).
  - that: groups['postgres'] | default([]) | length > 0
    msg: "groups['postgres'] is empty or missing. Keycloak stores users and sessions there."
  - that: topology_issuer is match('https://[^/]+/auth/realms/[a-z0-9-]+$') and topology_issuer | basename != 'master'
    msg: >-
      topology_issuer must have the form https://NAME/auth/realms/REALM, with the name that users' browsers open and a
      realm other than master (it is {{ topology_issuer }}). Set topology_url or topology_vip.
  - that: keycloak_access_token_seconds >= 60 and keycloak_access_token_seconds <= 3600
    msg: >-
      keycloak_access_token_seconds must be between 60 and 3600 (it is {{ keycloak_access_token_seconds }}). After you
      lock out a user, their token still works for this long.
  - that: keycloak_refresh_token_retries >= 0
    msg: keycloak_refresh_token_retries must be 0 or more (it is {{ keycloak_refresh_token_retries }}).
  - that: keycloak_heap_mb >= 128 and keycloak_heap_mb + 300 <= memory_mb | int
    msg: >-
      keycloak_heap_mb must be between 128 and {{ memory_mb | int - 300 }}, which is memory_mb of
      {{ inventory_hostname }} minus 300 (it is {{ keycloak_heap_mb }}).
  - that: (keycloak_sign_up_roles + keycloak_machines | map(attribute='roles', default=[]) | flatten)
          | difference(keycloak_roles | map(attribute='name')) | length == 0
    msg: >-
      keycloak_sign_up_roles, keycloak_machines: {{ (keycloak_sign_up_roles + keycloak_machines | map(attribute='roles',
      default=[]) | flatten) | difference(keycloak_roles | map(attribute='name')) | sort | join(', ') }} is missing in
      keycloak_roles.
  - that: (keycloak_machines + keycloak_browsers) | map(attribute='scopes', default=[]) | flatten
          | difference(keycloak_client_scopes | map(attribute='name')) | length == 0
    msg: >-
      keycloak_machines, keycloak_browsers: the scope {{ (keycloak_machines + keycloak_browsers) |
      map(attribute='scopes', default=[]) | flatten | difference(keycloak_client_scopes | map(attribute='name')) | sort
      | join(', ') }} is missing in keycloak_client_scopes.
