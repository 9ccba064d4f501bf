---
# tests/system/services/test_encryption.py tests the way through the host proxies.
- name: Verify
  hosts: ops2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  vars:
    bao: "http://127.0.0.1:{{ topology_ports.openbao }}/v1"
  module_defaults:
    ansible.builtin.uri:
      method: POST
      body_format: json
      headers: {X-Vault-Token: "{{ needs_secret | freehold.platform.needs_password('encryption', 'cards') }}"}
  roles:
    - role: topology
  tasks:
    - name: Encrypt with the first version of the key
      ansible.builtin.uri: &encrypt
        url: "{{ bao }}/transit/encrypt/cards"
        body: {plaintext: text}
      register: first

    - name: Replace the secret
      ansible.builtin.set_fact:
        openbao_secret: the second secret of this test
        openbao_secrets_previous: ["{{ openbao_secret }}"]

    - name: Load the second version
      ansible.builtin.include_role:
        name: openbao

    - name: Encrypt with the second version
      ansible.builtin.uri: *encrypt
      register: second
      failed_when: second.json.data.key_version != 2

    - name: Load the configuration of a server that is still in the first step of the rotation
      ansible.builtin.include_role:
        name: openbao
      vars:
        topology_rotation: {step: accept, secrets: {openbao_secret: {old: "", new: "", way: at once}}}

    - name: Check that it encrypts with the first version
      ansible.builtin.uri: *encrypt
      register: third
      failed_when: third.json.data.key_version != 1

    - name: Check that it decrypts both versions
      ansible.builtin.uri:
        url: "{{ bao }}/reading/decrypt/cards"
        body: {ciphertext: "{{ item }}"}
      loop: "{{ [first, second] | map(attribute='json.data.ciphertext') }}"
      register: opened
      failed_when: opened.json.data.plaintext != 'text'

    - name: Check that the key cannot be read
      ansible.builtin.uri:
        url: "{{ bao }}/transit/export/encryption-key/cards"
        method: GET
        status_code: 403

    - name: Remove the need
      ansible.builtin.include_role:
        name: openbao
      vars:
        services: []

    - name: Check that OpenBao has stopped
      ansible.builtin.uri:
        url: "{{ bao }}/sys/health"
        status_code: -1
