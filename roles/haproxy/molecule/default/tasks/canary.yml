---
# Asks for a canary as the leader of a release does. The requests tell the hosts how to respond.
- name: Send requests in the background  # noqa: command-instead-of-module
  ansible.builtin.command: >-
    systemd-run --unit=verify-asking --collect --property=RuntimeMaxSec=600 curl --silent --output /dev/null
    --parallel --parallel-max 20 --cacert {{ topology_ca_file }} --header 'X-Test: {{ haproxy_trial.does }}'
    {{ haproxy_verify_site }}/v1/products?[1-10000000]
  changed_when: true

- name: Give app1 a fifth of the requests
  ansible.builtin.uri: &haproxy_asked
    url: "{{ haproxy_verify_site }}:{{ topology_ports.canary }}/"
    method: POST
    client_cert: "{{ topology_pki_dir }}/service.crt"
    client_key: "{{ topology_pki_dir }}/service.key"
    body_format: json
    body: {services: [orders-api], host: app1, percent: 20, since: null}
  register: haproxy_first

- name: Wait until app1 has got 100 requests
  ansible.builtin.uri:
    <<: *haproxy_asked
    body: {services: [orders-api], host: app1, percent: 20, since: "{{ (haproxy_first.content | from_json).now }}"}
  register: haproxy_last
  until: (haproxy_last.content | from_json).counts[0].requests
    > (haproxy_first.content | from_json).counts[0].requests + 100
  retries: 30
  delay: 2

- name: Stop the requests
  ansible.builtin.systemd_service:
    name: verify-asking
    state: stopped

- name: Check what the edge has counted
  ansible.builtin.assert:
    that: haproxy_trial.shows in haproxy_counted
    fail_msg: "{{ haproxy_then.counts }} became {{ haproxy_now.counts }}"
  vars:
    haproxy_then: "{{ haproxy_first.content | from_json }}"
    haproxy_now: "{{ haproxy_last.content | from_json }}"
    haproxy_failed: "{{ haproxy_now.counts[0].failed - haproxy_then.counts[0].failed }}"
    haproxy_errors: "{{ haproxy_now.counts[0].errors - haproxy_then.counts[0].errors }}"
    haproxy_counted: >-
      {{ ['errors'] if haproxy_errors | int > 50 else ['retries'] if haproxy_failed | int > 50
         else ['late answers'] if haproxy_now.times[0] | select('ge', 250) | length > 50 else [] }}
