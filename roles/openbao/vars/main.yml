---
# Its part of the host's memory. validate.yml adds them up.
__openbao_budget_mb: "{{ 128 if __openbao_is_needed else 0 }}"

# Licensed under the MPL 2.0. The sha256 is that of the program in the tests (tests/support/openbao.py).
__openbao_artifact:
  name: openbao
  version: 2.7.2
  file: openbao-2.7.2-linux-amd64
  sha256: 9c5f36287c673f386e1533e9c044169a248e4ee50dd54810fa766e95bd41b788
  release: https://github.com/openbao/openbao/releases/download/v2.7.2/openbao_2.7.2_linux_amd64.tar.gz
  release_member: bao
  release_sha256: 582b1f3c2fdc5afd443b2d57a225ef654de75adea609fdb66731fd582a9cbc96
  arm64: {release_sha256: 5b97bf816fa820e5e521abec1db19c6161fcca2f666cf4a84e335089c0e83edd}
  on_demand: true

__openbao_is_needed: "{{ topology_needs.used_by.encryption | length > 0 }}"
__openbao_program: "/opt/openbao-{{ __openbao_artifact.version }}/bao"
__openbao_config: /etc/freehold/openbao.json
__openbao_unit: /etc/systemd/system/openbao.service
__openbao_ready: "http://127.0.0.1:{{ topology_ports.openbao }}/v1/auth/token/lookup-self"

# One for each version of the keys, the oldest first.
__openbao_secrets: "{{ ([openbao_secret] + openbao_secrets_previous) | map('string') | reverse }}"
__openbao_fingerprints: "{{ __openbao_secrets | select | map('freehold.platform.needs_password', 'fingerprint', '') }}"
__openbao_known: "{{ ansible_facts['ansible_local']['openbao']['fingerprints'] | default([]) }}"
__openbao_fact: /etc/ansible/facts.d/openbao.fact
__openbao_settings: >-
  {{ topology_needs.used_by.encryption
     | freehold.platform.openbao_settings(__openbao_secrets, needs_secret, topology_rotation, topology_ports.openbao) }}

__openbao_files:
  - {content: "{{ {'fingerprints': __openbao_fingerprints} | to_json }}\n", dest: "{{ __openbao_fact }}"}
  - {content: "{{ __openbao_settings.text }}", dest: "{{ __openbao_config }}", group: openbao, mode: "0640",
     secret: true}
  - {src: openbao.service.j2, dest: "{{ __openbao_unit }}"}

__openbao_rules:
  - that: not __openbao_is_needed or __openbao_secrets | map('length') | min >= 20
    msg: >-
      openbao_secret and its previous values must have at least 20 characters, because a service needs `encryption`.
      {{ __topology_secret_advice }}
  - that: __openbao_fingerprints[:__openbao_known | length] == __openbao_known
    msg: >-
      openbao_secret and openbao_secrets_previous lack a value that {{ inventory_hostname }} has used, or have another
      order. Encrypted data would be unreadable. Use the current vault (docs/deploy/secrets.md#replace-the-keys).
