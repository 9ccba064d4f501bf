---
# Writes as the syslog-ng of a host and reads as a Prometheus server, both through the host proxy.
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  vars:
    door: "https://{{ address }}:{{ topology_ports.victorialogs }}"
    stored: "select/logsql/query?{{ {'query': '{host=\"verify\"} | sort by (_time) | fields _msg'} | urlencode }}"
    second: "{{ now(utc=true).strftime('%s') | int }}"
    day: 86400
    # The second line is from yesterday, like that of a host that was off. The third is older than the retention period.
    written: |
      {"_time": "{{ second }}000000001", "_msg": "token of now", "host": "verify"}
      {"_time": "{{ second | int - day }}000000000", "_msg": "token of yesterday", "host": "verify"}
      {"_time": "{{ second | int - 15 * day }}000000000", "_msg": "too old", "host": "verify"}
    # About 90 MB that cannot be compressed, from the last three hours except the last minute.
    fill: |
      import base64, json, os, time, urllib.request
      headers, count = {"Content-Type": "application/stream+json"}, 90000
      first, step = time.time_ns() - 3 * 3600 * 10**9, (3 * 3600 - 60) * 10**9 // count
      for start in range(0, count, 1000):
          lines = [
              {"_time": str(first + n * step), "_msg": base64.b64encode(os.urandom(750)).decode(), "host": "filler"}
              for n in range(start, start + 1000)
          ]
          data = "\n".join(map(json.dumps, lines)).encode()
          urllib.request.urlopen(urllib.request.Request("http://127.0.0.1:9428/insert/jsonline", data, headers)).close()
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/prometheus.crt"
      client_key: "{{ topology_pki_dir }}/prometheus.key"
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Create certificates of a host's syslog-ng, of a Prometheus server and of another service
      freehold.platform.certificate:
        name: "{{ item }}"
      loop: [syslog_ng, prometheus, verify]

    - name: Check that only syslog-ng can write
      ansible.builtin.uri:
        url: "{{ door }}/insert/jsonline"
        method: POST
        body: "{{ written }}"
        headers: {Content-Type: application/stream+json, VL-Stream-Fields: host}
        client_cert: "{{ topology_pki_dir }}/{{ item.name }}.crt"
        client_key: "{{ topology_pki_dir }}/{{ item.name }}.key"
        status_code: "{{ item.status }}"
      loop: [{name: prometheus, status: 403}, {name: verify, status: 403}, {name: syslog_ng, status: 200}]
      register: taken
      until: taken is succeeded
      retries: 60
      delay: 1

    - name: Check that the lines from today and yesterday are found
      ansible.builtin.uri:
        url: "{{ door }}/{{ stored }}"
      register: found
      until: >-
        found.content.splitlines() | map('from_json') | map(attribute='_msg') == ['token of yesterday', 'token of now']
      retries: 60
      delay: 1

    - name: Check that only Prometheus can read lines, and that nothing else is reachable
      ansible.builtin.uri:
        url: "{{ door }}/{{ item.path }}"
        method: "{{ item.method | default('GET') }}"
        client_cert: "{{ topology_pki_dir }}/{{ item.name }}.crt"
        client_key: "{{ topology_pki_dir }}/{{ item.name }}.key"
        status_code: "{{ item.status }}"
      loop:
        - {name: syslog_ng, path: "{{ stored }}", status: 403}
        - {name: verify, path: "{{ stored }}", status: 403}
        - {name: prometheus, path: flags, status: 404}
        - {name: prometheus, path: "delete/run_task?filter=*", status: 404}
        - {name: syslog_ng, path: "delete/run_task?filter=*", method: POST, status: 404}
        - {name: prometheus, path: internal/partition/list, status: 404}

    - name: Check that a client without a certificate is refused
      ansible.builtin.uri:
        url: "{{ door }}/{{ stored }}"
        client_cert: "{{ omit }}"
        client_key: "{{ omit }}"
      register: stranger
      failed_when: stranger.status != -1

    - name: Check that VictoriaLogs itself listens on loopback only
      ansible.builtin.command: ss --no-header --listening --numeric --tcp --processes
      changed_when: false
      register: listens
      failed_when: >-
        listens.stdout_lines | select('search', '"victorialogs"') | map('split') | map(attribute=3)
        != ['127.0.0.1:9428']

    - name: Check the metrics of received lines and of lines that were too old
      ansible.builtin.uri:
        url: "https://{{ address }}:{{ topology_host_proxy_metrics[inventory_hostname] }}/victorialogs"
      register: metrics
      failed_when: >-
        metrics.content is not search('(?m)^vl_rows_ingested_total{type="jsonline"} [1-9]')
        or metrics.content is not search('(?m)^vl_rows_dropped_total{reason="too_small_timestamp"} [1-9]')

    # VictoriaLogs writes lines to disk within five seconds.
    - name: Kill VictoriaLogs
      ansible.builtin.shell: sleep 6; systemctl kill --signal=KILL victorialogs
      changed_when: true

    - name: Check that its lines are still there
      ansible.builtin.uri:
        url: "{{ door }}/{{ stored }}"
      register: again
      until: again is succeeded and again.content == found.content
      retries: 60
      delay: 1

    - name: Write more than the disk space for logs
      ansible.builtin.command:
        argv: [python3, -c, "{{ fill }}"]
      changed_when: true

    - name: Run the size limit
      ansible.builtin.systemd_service:
        name: victorialogs-bound
        state: started

    - name: Wait until only the oldest lines are deleted
      ansible.builtin.uri:
        url: "{{ door }}/{{ stored }}"
      register: bounded
      until: bounded.content.splitlines() | map('from_json') | map(attribute='_msg') == ['token of now']
      retries: 60
      delay: 1

    - name: Wait until the logs do not exceed their limit
      ansible.builtin.command: du --summarize --block-size=1M /var/lib/victorialogs
      changed_when: false
      register: space
      until: space.stdout.split()[0] | int <= 64
      retries: 60
      delay: 1
