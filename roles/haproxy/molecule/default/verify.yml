---
- name: Prepare the edge host that the authority will ask
  hosts: edge2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: haproxy
      haproxy_acme: true
      haproxy_acme_directory: https://localhost:14001/dir
      haproxy_acme_names: [shop.example.com, www.example.com]
  pre_tasks:
    # Pebble has a new root at each start, and the other host would take this certificate instead of ordering one.
    - name: Forget the certificate of an earlier test  # noqa: command-instead-of-module
      ansible.builtin.shell: systemctl stop 'public-certificate*' && rm --recursive --force /var/lib/public-certificate
      changed_when: true

    - name: Let the names lead to this host, so that no name server is asked
      ansible.builtin.shell: echo {{ address }} shop.example.com www.example.com >> /etc/hosts
      changed_when: true

# Sends requests to the ports of the edge. Each request tells the two hosts behind it how to fail.
- name: Verify
  hosts: edge1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  vars:
    haproxy_verify_site: "https://{{ address }}"
    haproxy_verify_tls: openssl s_client -connect {{ address }}:443 -CAfile {{ topology_ca_file }} -verify_return_error
    haproxy_verify_parent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331
    haproxy_verify_key: "{{ lookup('ansible.builtin.password', '/dev/null', chars=['ascii_lowercase']) }}"
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Create a certificate for both app hosts
      freehold.platform.certificate:
        name: backends
        names: "{{ haproxy_verify_backends.keys() | map('regex_replace', '$', '.' ~ topology_domain) }}"

    - name: Copy the program that plays both app hosts
      ansible.builtin.copy:
        src: backends.py
        dest: /run/backends.py
        mode: "0755"

    - name: Test the edge
      block:
        - name: Start the program that plays both app hosts
          ansible.builtin.command: >-
            systemd-run --unit=verify-backends --collect python3 /run/backends.py
            {{ haproxy_verify_backends.items() | map('join', '=') | join(' ') }}
          changed_when: true

        - name: Check that the service gets the real client, whatever the request claims
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/products?code=secret"
            headers:
              X-Forwarded-For: 192.0.2.1
              X-Request-ID: forged
              X-Freehold-Service: forged
              traceparent: 00-f0{{ '3' * 30 }}-{{ '3' * 16 }}-01
          register: haproxy_seen
          until: haproxy_seen.status == 200
          retries: 60
          delay: 1
          failed_when: >-
            haproxy_seen.status != 200 or haproxy_seen.json.client.organizationalUnitName != 'haproxy'
            or haproxy_seen.json.headers['x-forwarded-for'] != [address]
            or haproxy_seen.json.headers['x-freehold-service'] != ['orders-api']
            or haproxy_seen.json.headers['x-request-id'] != [haproxy_seen.x_request_id]
            or haproxy_seen.json.headers['traceparent']
            | join is not match('00-' ~ haproxy_seen.trace_id ~ '-[0-9a-f]{16}-0[01]$')
            or haproxy_seen.trace_id != haproxy_seen.x_request_id | replace('-', '')
            or 'forged' in haproxy_seen.content or '333' in haproxy_seen.content or '192.0.2.1' in haproxy_seen.content
            or 'max-age=' not in haproxy_seen.strict_transport_security

        - name: Check that the edge offers HTTP/2
          ansible.builtin.command: "{{ haproxy_verify_tls }} -alpn h2,http/1.1"
          args:
            stdin: ""
          changed_when: false
          register: haproxy_alpn
          failed_when: "'ALPN protocol: h2' not in haproxy_alpn.stdout"

        - name: Check that TLS 1.1 is refused
          ansible.builtin.command: "{{ haproxy_verify_tls }} -tls1_1 -cipher ALL:@SECLEVEL=0"
          args:
            stdin: ""
          changed_when: false
          register: haproxy_old_tls
          failed_when: haproxy_old_tls.rc == 0 or 'alert protocol version' not in haproxy_old_tls.stderr

        - name: Check that plain HTTP is redirected to HTTPS with method and query
          ansible.builtin.uri:
            url: "http://{{ address }}/v1/orders?a=b"
            method: POST
            follow_redirects: none
            status_code: 308
          register: haproxy_plain
          failed_when: haproxy_plain.status != 308 or haproxy_plain.location != haproxy_verify_site ~ '/v1/orders?a=b'

        - name: Check that a path without a route gets a problem document
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v2/orders"
            status_code: 404
          register: haproxy_unknown
          failed_when: >-
            haproxy_unknown.status != 404 or haproxy_unknown.content_type != 'application/problem+json'
            or haproxy_unknown.json.status != 404
            or haproxy_unknown.json.request_id != haproxy_unknown.x_request_id
            or haproxy_unknown.json.trace_id != haproxy_unknown.trace_id
            or haproxy_unknown.trace_id is not match('[0-9a-f]{32}$')

        - name: Check that the log has one line per response, with IDs and times, but without the query
          ansible.builtin.command: journalctl --unit=haproxy --output=cat --grep={{ item.trace_id }}
          changed_when: false
          register: haproxy_logged
          until: haproxy_logged.rc == 0
          retries: 60
          delay: 1
          failed_when: >-
            haproxy_logged.stdout_lines | length != 1 or haproxy_line.trace_id != item.trace_id
            or haproxy_line.request_id != item.x_request_id or haproxy_line.status != item.status
            or haproxy_line.method != 'GET' or haproxy_line.path != (item.url | urlsplit('path'))
            or haproxy_line.client != address or haproxy_line.total_ms is not integer or haproxy_line.total_ms < 0
            or haproxy_line.server is not match(haproxy_server) or 'secret' in haproxy_logged.stdout
          vars:
            haproxy_line: "{{ haproxy_logged.stdout | from_json }}"
            haproxy_server: "{{ item.json.host | default('<NOSRV>') }}"
          loop: ["{{ haproxy_seen }}", "{{ haproxy_unknown }}"]
          loop_control:
            label: "{{ item.url }}"

        - name: Check that traces are sampled at random  # noqa: command-instead-of-module
          ansible.builtin.command: >-
            curl --silent --fail --cacert {{ topology_ca_file }} --header 'traceparent: {{ haproxy_verify_parent }}-01'
            {{ haproxy_verify_site }}/v1/products?[1-60]
          changed_when: false
          register: haproxy_chance
          failed_when: >-
            haproxy_chance.rc != 0 or haproxy_verify_parent.split('-')[1] in haproxy_chance.stdout
            or haproxy_chance.stdout | regex_findall('"traceparent": ."00-[0-9a-f]+-[0-9a-f]+-0[01]"') | length != 60
            or haproxy_chance.stdout | regex_findall('-01"') | length in [0, 60]

        - name: Check that trusted clients can continue their own trace  # noqa: command-instead-of-module
          ansible.builtin.command: >-
            curl --silent --fail --cacert {{ topology_ca_file }} --resolve edge.{{ topology_domain }}:443:127.0.0.1
            --header 'traceparent: {{ item }}' https://edge.{{ topology_domain }}/v1/products
          changed_when: false
          register: haproxy_trusted
          failed_when: >-
            haproxy_trusted.rc != 0
            or (haproxy_trusted.stdout | from_json).headers.traceparent != [item]
          loop: ["{{ haproxy_verify_parent }}-01", "{{ haproxy_verify_parent }}-00"]

        - name: Check that an invalid trace is ignored  # noqa: command-instead-of-module
          ansible.builtin.command: >-
            curl --silent --fail --cacert {{ topology_ca_file }} --resolve edge.{{ topology_domain }}:443:127.0.0.1
            --header 'traceparent: {{ item }}' https://edge.{{ topology_domain }}/v1/products
          changed_when: false
          register: haproxy_malformed
          failed_when: >-
            haproxy_malformed.rc != 0
            or (haproxy_malformed.stdout | from_json).headers.traceparent
            | first is not match('00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]$')
            or item in haproxy_malformed.stdout or '3333333333333333' in haproxy_malformed.stdout
          loop:
            - 00-{{ '0' * 32 }}-{{ '3' * 16 }}-01
            - 00-{{ '3' * 32 }}-{{ '0' * 16 }}-01
            - 00-{{ '3' * 32 }}-{{ '3' * 16 }}-ff
            - x00-{{ '3' * 32 }}-{{ '3' * 16 }}-01

        - name: Check that a POST with an Idempotency-Key succeeds if one host fails
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/orders"
            method: POST
            body_format: json
            body: {lines: []}
            headers: {Idempotency-Key: "{{ haproxy_verify_key }}", X-Test: "{{ item }}"}
          register: haproxy_outlived
          failed_when: haproxy_outlived.status != 200 or haproxy_outlived.json.length < 10
          loop: [app1=503, app2=503, app1=empty, app2=empty, app1=slow, app2=slow]

        - name: Check that it is tried as often as its route allows
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/orders"
            method: POST
            body: "{}"
            headers:
              Idempotency-Key: "{{ haproxy_verify_key }}"
              X-Test: app1=503 app2=503
              X-Test-Id: "{{ haproxy_verify_key }} with"
            status_code: 503
          register: haproxy_attempts
          failed_when: haproxy_attempts.status != 503 or haproxy_attempts.json.arrivals != 6

        - name: Check that a POST without the key is tried once
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/orders"
            method: POST
            body: "{}"
            headers: {X-Test: app1=503 app2=503, X-Test-Id: "{{ haproxy_verify_key }} without"}
            status_code: 503
          register: haproxy_once
          failed_when: haproxy_once.status != 503 or haproxy_once.json.arrivals != 1

        - name: Check that a request fails after nine seconds if no host answers
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/orders"
            method: POST
            body: "{}"
            headers: {Idempotency-Key: "{{ haproxy_verify_key }}", X-Test: app1=slow app2=slow}
            status_code: 504
          register: haproxy_slow
          failed_when: >-
            haproxy_slow.status != 504 or haproxy_slow.content_type != 'application/problem+json'
            or haproxy_slow.elapsed >= 18

        # The two hosts handle eighty requests at a time, for a second each.
        - name: Check that an order waits for a free connection
          ansible.builtin.command: >-
            timeout 60 curl --silent --output /dev/null --write-out '%{http_code} ' --parallel --parallel-immediate
            --parallel-max 140 --cacert {{ topology_ca_file }} --request POST --header 'Content-Type: application/json'
            --data '{}'
            --header 'Idempotency-Key: {{ haproxy_verify_key }}' --header 'X-Test: app1=busy app2=busy'
            {{ haproxy_verify_site }}/v1/orders?[1-140]
          register: haproxy_places
          changed_when: false
          failed_when: haproxy_places.stdout.count('200') != 140

        - name: Check that only streams may last longer than other requests
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/{{ item }}"
            headers: {X-Test: app1=stream app2=stream}
          register: haproxy_stream
          failed_when: ('last' in haproxy_stream.content | default('')) != item.rstrip('/').endswith('events')
          loop: [events, orders/one/events, orders/one/events/, orders/events/one]

        - name: Check that a body that is too large for a retry is refused
          ansible.builtin.uri:
            url: "{{ haproxy_verify_site }}/v1/orders"
            method: POST
            body: "{{ 'x' * 12289 }}"
            headers: {Idempotency-Key: "{{ haproxy_verify_key }}"}
            status_code: 413
          register: haproxy_large
          failed_when: haproxy_large.status != 413 or haproxy_large.json.status != 413

        - name: Create the certificate of a release's leader
          freehold.platform.certificate:
            name: service

        - name: Check that the edge counts the responses of a canary host
          ansible.builtin.include_tasks: tasks/canary.yml
          loop:
            - {does: app1=503, shows: retries}
            - {does: app1=500, shows: errors}
            - {does: app1=late, shows: late answers}
          loop_control:
            loop_var: haproxy_trial

        - name: Kill the program that gives the share  # noqa: command-instead-of-module
          ansible.builtin.command: systemctl kill --signal=KILL edge-canary.service
          changed_when: true

        - name: Check that no share is left
          ansible.builtin.command: socat - UNIX-CONNECT:/run/haproxy/admin.sock
          args:
            stdin: show map /etc/haproxy/canaries.map
          changed_when: false
          register: haproxy_shares
          until: haproxy_shares.stdout | trim == ''
          retries: 5
          delay: 1

        # The health checks fail first. Then the request needs a new connection.
        - name: Check that a route with long attempts waits for slow TLS handshakes
          ansible.builtin.shell: |
            trap 'rm /run/verify-slow-tls' EXIT
            touch /run/verify-slow-tls
            sleep 4
            curl --silent --show-error --fail --cacert {{ topology_ca_file }} {{ haproxy_verify_site }}/v1/products
          changed_when: false

        - name: Check that HAProxy answers health checks on the loopback
          ansible.builtin.uri:
            url: "http://127.0.0.1:8404/healthz"
      always:
        - name: Stop the program that plays both app hosts
          ansible.builtin.systemd_service:
            name: verify-backends
            state: stopped

        - name: Remove the program and its certificate
          ansible.builtin.file:
            path: "{{ item }}"
            state: absent
          loop:
            - /run/backends.py
            - "{{ topology_pki_dir }}/backends.crt"
            - "{{ topology_pki_dir }}/backends.key"
            - "{{ topology_pki_dir }}/backends.pem"

    - name: Test the certificate of a public authority
      ansible.builtin.include_tasks: tasks/public_certificate.yml

    - name: Check that wrong variables are refused
      block:
        - name: Run the preflight with wrong variables
          ansible.builtin.include_role:
            name: haproxy
            tasks_from: preflight
          vars:
            haproxy_certificate: /no/such/file.pem
            haproxy_check_interval_ms: 10
            haproxy_canary_percents: [5, 100]
            haproxy_canary_seconds: 1
            topology_traces_ratio: 2
            services:
              - {name: one, kind: web, hosts: nowhere, health: /, routes: [{path: v1}, {path: /v2/, timeout_ms: 50}]}
              - name: two
                kind: web
                hosts: app
                health: /
                routes: [{path: /v2/}, {path: /, host: "a b", method: g t, end: a b}]

        - name: Remember that the variables were accepted
          ansible.builtin.set_fact:
            haproxy_accepted: true
      rescue:
        - name: Check that the message names each variable and its value
          ansible.builtin.assert:
            that: item in ansible_failed_result.msg
            quiet: true
          loop:
            - /no/such/file.pem is not a file
            - haproxy_check_interval_ms must be at least 100 (it is 10)
            - such as 5, 25, 50 (it is 5, 100)
            - haproxy_canary_seconds must be at least 5 (it is 1)
            - topology_traces_ratio must be between 0 and 1 (it is 2)
            - "services: `hosts` of one must be a group"
            - such as /v1/ (not v1)
            - such as shop.example.com (not a b)
            - such as /events (not a b)
            - such as POST (not G T)
            - two routes have the same host, path, end and method
            - Check the routes of one

    - name: Check that nothing wrong was accepted
      ansible.builtin.assert:
        that: haproxy_accepted is not defined

- name: Switch the public certificate off on the other edge host
  hosts: edge2
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: haproxy
