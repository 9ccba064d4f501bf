---
# One server is enough, because all of them share the database.
- name: Create or update the realm
  freehold.platform.keycloak_realm:
    url: "{{ __keycloak_url }}"
    ready_url: "{{ __keycloak_ready }}"
    admin: "{{ __keycloak_admin }}"
    secret: "{{ keycloak_admin_secret }}"
    previous_secrets: "{{ keycloak_admin_secrets_previous }}"
    realm: "{{ __keycloak_realm }}"
    roles: "{{ keycloak_roles + __keycloak_operator_roles }}"
    operators: "{{ topology_people | selectattr('email') | items2dict('email', 'role') }}"
    sign_up_roles: "{{ keycloak_sign_up_roles }}"
    client_scopes: "{{ __keycloak_client_scopes }}"
    clients: "{{ __keycloak_clients }}"
    client_secrets: "{{ __keycloak_client_secrets }}"
    timeout: "{{ keycloak_start_seconds }}"
  run_once: true
  when: not (ansible_check_mode and __keycloak_written is changed)
