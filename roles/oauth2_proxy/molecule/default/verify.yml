---
# Sends requests as the edge does, through the host proxy. tests/system/platform/test_logs.py tests the login of
# operators and customers.
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/haproxy.crt"
      client_key: "{{ topology_pki_dir }}/haproxy.key"
      headers: {X-Freehold-Service: logs}
      follow_redirects: none
  vars:
    door: "https://{{ address }}:{{ topology_ports.host_proxy }}"
  roles:
    - role: topology
  tasks:
    - name: Create a certificate of the edge
      freehold.platform.certificate:
        name: haproxy

    - name: Wait until the host accepts requests
      ansible.builtin.uri:
        url: "{{ door }}/ping"
      register: ready
      until: ready is succeeded
      retries: 20
      delay: 1

    - name: Check that the search page redirects to the login
      ansible.builtin.uri:
        url: "{{ door }}/select/vmui/"
        status_code: 302
      register: page
      failed_when: >-
        page.status != 302
        or not page.location.startswith(topology_issuer ~ '/protocol/openid-connect/auth?')
        or 'client_id=victorialogs' not in page.location

    - name: Check that a search needs a login
      ansible.builtin.uri:
        url: "{{ door }}/select/logsql/query?query=*"
        status_code: 401

    - name: Check that only searches are reachable
      ansible.builtin.uri:
        url: "{{ door }}{{ item }}"
        method: POST
        status_code: 404
      loop:
        - /insert/jsonline
        - /delete/run_task?filter=*
        - /internal/partition/list
        - /select/tenant_ids
        - /flags
        - /metrics
