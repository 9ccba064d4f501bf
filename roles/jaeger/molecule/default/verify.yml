---
# Sends a trace as an app host does: through the host proxy, with the certificate of a host proxy.
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  vars:
    jaeger_door: "https://{{ address }}:{{ topology_ports.traces }}/v1/traces"
    jaeger_id: "{{ 'a trace of this test' | hash('md5') }}"
    jaeger_found: "http://127.0.0.1:16686/api/traces/{{ jaeger_id }}"
    jaeger_span:
      traceId: "{{ jaeger_id }}"
      spanId: 00f067aa0ba902b7
      name: POST /v1/orders
      kind: 2
      startTimeUnixNano: "{{ now(utc=true).strftime('%s') }}000000000"
      endTimeUnixNano: "{{ now(utc=true).strftime('%s') }}000500000"
    jaeger_body:
      resourceSpans:
        - resource: {attributes: [{key: service.name, value: {stringValue: verify}}]}
          scopeSpans: [{spans: ["{{ jaeger_span }}"]}]
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/host_proxy.crt"
      client_key: "{{ topology_pki_dir }}/host_proxy.key"
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Create the certificates of a Prometheus server and of another client
      freehold.platform.certificate:
        name: "{{ item }}"
      loop: [prometheus, verify]

    - name: Send a span with the certificate of a host proxy
      ansible.builtin.uri:
        url: "{{ jaeger_door }}"
        method: POST
        body_format: json
        body: "{{ jaeger_body }}"
      register: jaeger_taken
      until: jaeger_taken is succeeded
      retries: 60
      delay: 1

    - name: Find the span by its trace ID
      ansible.builtin.uri:
        url: "{{ jaeger_found }}"
      register: jaeger_trace
      until: jaeger_trace is succeeded
      retries: 60
      delay: 1
      failed_when: jaeger_trace.json.data[0].spans | map(attribute='operationName') != ['POST /v1/orders']

    - name: Find the span by its service
      ansible.builtin.uri:
        url: http://127.0.0.1:16686/api/traces?service=verify
      register: jaeger_search
      failed_when: jaeger_search.json.data | map(attribute='traceID') != [jaeger_id]

    - name: Check that another certificate of the CA is refused
      ansible.builtin.uri:
        url: "{{ jaeger_door }}"
        method: POST
        body_format: json
        body: "{{ jaeger_body }}"
        client_cert: "{{ topology_pki_dir }}/verify.crt"
        client_key: "{{ topology_pki_dir }}/verify.key"
        status_code: 403

    - name: Check that clients without a certificate are refused
      ansible.builtin.uri:
        url: "{{ jaeger_door }}"
        method: POST
        body_format: json
        body: "{{ jaeger_body }}"
        client_cert: "{{ omit }}"
        client_key: "{{ omit }}"
      register: jaeger_stranger
      failed_when: jaeger_stranger.status != -1

    - name: Check that traces cannot be read through the host proxy
      ansible.builtin.uri:
        url: "https://{{ address }}:{{ topology_ports.traces }}{{ item }}"
        status_code: 404
      loop: [/, /v1/traces, "/api/traces/{{ jaeger_id }}"]

    - name: Check that Jaeger itself listens on loopback only
      ansible.builtin.command: ss --no-header --listening --numeric --tcp --processes
      changed_when: false
      register: jaeger_listens
      failed_when: >-
        jaeger_listens.stdout_lines | select('search', '"jaeger"') | map('split') | map(attribute=3)
        | map('regex_replace', '^127\.0\.0\.1:', '') | sort != ['13133', '16685', '16686', '4318', '8888']

    - name: Check that Prometheus gets the number of stored spans
      ansible.builtin.uri:
        url: "https://{{ address }}:{{ topology_host_proxy_metrics[inventory_hostname] }}/jaeger"
        client_cert: "{{ topology_pki_dir }}/prometheus.crt"
        client_key: "{{ topology_pki_dir }}/prometheus.key"
      register: jaeger_figures
      failed_when: "'otelcol_exporter_sent_spans_total{' not in jaeger_figures.content"

    - name: Restart Jaeger
      ansible.builtin.systemd_service:
        name: jaeger
        state: restarted

    - name: Check that the trace is still there
      ansible.builtin.uri:
        url: "{{ jaeger_found }}"
      register: jaeger_again
      until: jaeger_again is succeeded
      retries: 60
      delay: 1

    # This follows the restart, because Jaeger sends its remaining spans when it stops.
    - name: Check that Jaeger sends no traces of its own searches to a port where nothing listens
      ansible.builtin.command: journalctl --unit=jaeger --output=cat
      register: jaeger_log
      changed_when: false
      failed_when: "':4317' in jaeger_log.stdout"

    - name: Fill the current half of the traces
      ansible.builtin.command: fallocate --length 32M /var/lib/jaeger/current/full
      changed_when: true

    - name: Run the size limit
      ansible.builtin.systemd_service:
        name: jaeger-bound
        state: started

    - name: Check that the trace can still be found, in the previous half
      ansible.builtin.uri:
        url: "{{ jaeger_found }}"
      register: jaeger_other
      until: jaeger_other is succeeded
      retries: 60
      delay: 1

    - name: Fill the new half
      ansible.builtin.command: fallocate --length 32M /var/lib/jaeger/current/full
      changed_when: true

    - name: Run the size limit again
      ansible.builtin.systemd_service:
        name: jaeger-bound
        state: started

    - name: Check that the oldest traces were deleted
      ansible.builtin.uri:
        url: "{{ jaeger_found }}"
        status_code: 404
      register: jaeger_gone
      until: jaeger_gone is succeeded
      retries: 60
      delay: 1

    - name: Check that the traces do not exceed their limit
      ansible.builtin.command: du --summarize --block-size=1M /var/lib/jaeger
      changed_when: false
      register: jaeger_size
      failed_when: jaeger_size.stdout.split()[0] | int > 64
