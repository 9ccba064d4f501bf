---
- name: Restart Keycloak
  ansible.builtin.systemd_service:
    name: keycloak
    state: restarted

- name: Wait until Keycloak is ready
  ansible.builtin.uri:
    url: "{{ __keycloak_ready }}"
    use_proxy: false
  register: __keycloak_answer
  until: __keycloak_answer is succeeded
  retries: "{{ keycloak_start_seconds }}"
  delay: 1
  when: not ansible_check_mode

# A new process needs seconds for its first login. Logins would time out if it were the only server by then.
- name: Warm Keycloak up by getting a token
  ansible.builtin.uri:
    url: "{{ __keycloak_url }}/realms/master/protocol/openid-connect/token"
    method: POST
    body_format: form-urlencoded
    body: {grant_type: client_credentials, client_id: "{{ __keycloak_admin }}", client_secret: "{{ item }}"}
    headers: {X-Forwarded-Proto: https}
    use_proxy: false
    timeout: "{{ keycloak_start_seconds }}"
    # During a rotation, only one of the secrets works.
    status_code: [200, 401]
  loop: "{{ [keycloak_admin_secret] + keycloak_admin_secrets_previous }}"
  register: __keycloak_answer
  until: __keycloak_answer is succeeded
  retries: 30
  delay: 1
  no_log: true
  when: not ansible_check_mode

- name: Warm Keycloak up by reading the realm's keys and a login page
  ansible.builtin.uri:
    url: "{{ __keycloak_url }}/realms/{{ topology_issuer | basename }}/protocol/openid-connect/{{ item }}"
    headers: {X-Forwarded-Proto: https}
    follow_redirects: none
    use_proxy: false
    timeout: "{{ keycloak_start_seconds }}"
    # The realm may be missing after an interrupted installation, and users may have turned this client off.
    status_code: [200, 302, 400, 403, 404]
  loop: [certs, "auth?{{ page | urlencode }}"]
  vars:
    page:
      client_id: account-console
      response_type: code
      redirect_uri: "{{ topology_issuer }}/account/"
      code_challenge: "{{ 'a' * 43 }}"
      code_challenge_method: S256
  register: __keycloak_answer
  until: __keycloak_answer is succeeded
  retries: 30
  delay: 1
  when: not ansible_check_mode

- name: Wait until all proxies have noticed that this server is back
  ansible.builtin.wait_for:
    timeout: 4
  when: not ansible_check_mode and groups['identity'] | length > 1
