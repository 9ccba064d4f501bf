---
# An interrupted run may have written keys that the server has not loaded.
- name: Ask OpenBao which configuration it has loaded
  ansible.builtin.uri:
    url: "{{ __openbao_ready }}"
    headers: {X-Vault-Token: ready}
    use_proxy: false
    status_code: [200, 403, 500, 503, -1]
  register: __openbao_loaded

- name: Start OpenBao with the current configuration
  ansible.builtin.systemd_service:
    name: openbao
    enabled: true
    state: >-
      {{ 'restarted' if __openbao_written is changed
         or __openbao_loaded.json.data.meta.digest | default('') != __openbao_settings.digest else 'started' }}
