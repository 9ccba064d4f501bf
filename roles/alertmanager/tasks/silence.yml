---
# Silences the alerts about this host for `__alertmanager_silence_seconds` from now. A later call changes the end.
- name: Set how long alerts about this host are silenced
  ansible.builtin.uri:
    url: "https://{{ topology_addresses[__alertmanager_asked] }}:{{ topology_ports.alertmanager }}/api/v2/silences"
    method: POST
    body_format: json
    body:
      id: "{{ __alertmanager_silence.json.silenceID | default('') }}"
      matchers: [{name: instance, value: "{{ inventory_hostname }}", isRegex: false}]
      startsAt: "{{ '%Y-%m-%dT%H:%M:%SZ' | strftime(utc=true) }}"
      endsAt: >-
        {{ '%Y-%m-%dT%H:%M:%SZ' | strftime(now().timestamp() + __alertmanager_silence_seconds | int, utc=true) }}
      createdBy: freehold update
      comment: This host is being updated.
    ca_path: "{{ topology_ca_file }}"
    client_cert: "{{ topology_pki_dir }}/alertmanager.crt"
    client_key: "{{ topology_pki_dir }}/alertmanager.key"
    use_proxy: false
  delegate_to: "{{ __alertmanager_asked }}"
  register: __alertmanager_silence
  vars:
    __alertmanager_asked: >-
      {{ groups['alertmanager'] | difference([inventory_hostname]) | sort | first | default(inventory_hostname) }}
