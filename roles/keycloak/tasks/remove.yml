---
- name: Delete the client {{ service }}
  freehold.platform.keycloak_realm:
    url: "{{ __keycloak_url }}"
    ready_url: "{{ __keycloak_ready }}"
    admin: "{{ __keycloak_admin }}"
    secret: "{{ keycloak_admin_secret }}"
    realm: {realm: "{{ __keycloak_realm.realm }}"}
    absent_clients: ["{{ service }}"]
    timeout: "{{ keycloak_start_seconds }}"
  when:
    - inventory_hostname == groups['identity'] | sort | first
    - service not in __keycloak_taken.values() | flatten
