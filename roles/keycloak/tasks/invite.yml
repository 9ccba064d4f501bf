---
- name: Set a temporary password
  freehold.platform.keycloak_realm:
    url: "{{ __keycloak_url }}"
    ready_url: "{{ __keycloak_ready }}"
    admin: "{{ __keycloak_admin }}"
    secret: "{{ keycloak_admin_secret }}"
    realm: {realm: "{{ __keycloak_realm.realm }}"}
    invited: "{{ invited }}"
    timeout: 10
