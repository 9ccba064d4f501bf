---
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  vars:
    syslog_ng_store: "http://127.0.0.1:{{ topology_ports.victorialogs }}/select/logsql"
    syslog_ng_token: '{host="ops1", zone="a", tier="ops"} level:=warning *"a token with"*'
    syslog_ng_many: 200000
    # Writes about 20,000 lines a second.
    syslog_ng_write: |
      import time
      for n in range({{ syslog_ng_many }}):
          line = f'line {n:06} of many, "quoted", and as long as a line of a log may well be {"." * 60}'
          print(line, flush=n % 1000 == 999)
          if n % 1000 == 999: time.sleep(0.05)
    syslog_ng_read: |
      import json, urllib.parse, urllib.request
      query = '{unit="{{ syslog_ng_unit }}"} ~"^line .* of many" | sort by (_time) | fields _msg'
      question = urllib.parse.urlencode({"query": query, "start": "1h"})
      with urllib.request.urlopen("{{ syslog_ng_store }}/query?" + question) as answer:
          numbers = [json.loads(line)["_msg"][5:11] for line in answer]
      found = len(numbers), len(set(numbers)), numbers == sorted(numbers)
      assert numbers == [f"{n:06}" for n in range({{ syslog_ng_many }})], found
    # Writes to the journal as Podman does for a container.
    syslog_ng_contain: |
      import socket, time
      with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
          journal.connect("/run/systemd/journal/socket")
          line = '{"level": "WARNING", "message": "a line of a container", "trace_id": "4bf92f"}'
          journal.send(f'MESSAGE={line}\nPRIORITY=3\nCONTAINER_NAME=verify-2\n'.encode())
          time.sleep(1)
    # The names of units, and the labels that their lines must have.
    syslog_ng_units:
      - {name: svc-verify@2, unit: svc-verify, service: verify, instance: "2"}
      - {name: svc-verify-pre-deploy, unit: svc-verify-pre-deploy, service: verify}
      - {name: verify@17-main, unit: verify, service: verify, instance: 17-main}
      - {name: run-r4bf92f3577b34da6a3ce929d0e0e4736, unit: run, service: run}
      - {name: 4bf92f3577b34da6a3ce929d0e0e47364bf92f3577b34da6a3ce929d0e0e4736-6f0e, unit: other, service: other}
      - {name: verify-20261127, unit: verify, service: verify}
  roles:
    - role: topology
  tasks:
    - name: Write a line to the journal
      ansible.builtin.command:
        argv:
          - systemd-cat
          - --identifier=verify
          - --priority=warning
          - printf
          - 'a token with "quotes", back\\slash, \377 and \302\265\n'
      changed_when: false

    - name: Check that the line is found unchanged, with its labels
      ansible.builtin.uri:
        url: "{{ syslog_ng_store }}/query?{{ {'query': syslog_ng_token, 'start': '1m'} | urlencode }}"
        return_content: true
      register: syslog_ng_found
      until: syslog_ng_found.content | default('') != ''
      retries: 60
      delay: 1
      failed_when: (syslog_ng_found.content | from_json)._msg != 'a token with "quotes", back\\slash, \\xff and µ'

    - name: Write lines from units of all kinds
      ansible.builtin.command:
        argv: [systemd-run, --quiet, --collect, --wait, "--unit={{ item.name }}", echo, "of {{ item.name }}."]
      changed_when: false
      loop: "{{ syslog_ng_units }}"

    - name: Check the labels of these lines
      ansible.builtin.uri:
        url: "{{ syslog_ng_store }}/query?{{ {'query': asked, 'start': '1m'} | urlencode }}"
        return_content: true
      vars:
        asked: '{unit="{{ item.unit }}", service="{{ item.service }}"} level:=info *"of {{ item.name }}."* !Started
          instance:="{{ item.instance | default("") }}"'
      loop: "{{ syslog_ng_units }}"
      register: syslog_ng_labelled
      until: syslog_ng_labelled.content | default('') != ''
      retries: 60
      delay: 1

    - name: Write JSON to standard error, as a container does
      ansible.builtin.command:
        argv: [systemd-run, --quiet, --collect, --wait, --unit=svc-verify@2, python3, -c, "{{ syslog_ng_contain }}"]
      changed_when: false

    - name: Check that the line is found by one of its fields, with its own level
      ansible.builtin.uri:
        url: "{{ syslog_ng_store }}/query?{{ {'query': asked, 'start': '1m'} | urlencode }}"
        return_content: true
      vars:
        asked: '{service="verify"} level:=warning | unpack_json fields (trace_id) | filter trace_id:="4bf92f"'
      register: syslog_ng_contained
      until: syslog_ng_contained.content | default('') != ''
      retries: 60
      delay: 1

    # The name must be new, because the hosts may have lines of an earlier run.
    - name: Choose the name of a unit
      ansible.builtin.set_fact:
        syslog_ng_unit: "many-{{ now(utc=true).strftime('%H%M') }}"

    - name: Stop VictoriaLogs
      ansible.builtin.systemd_service:
        name: victorialogs
        state: stopped

    - name: Write many lines meanwhile, without the journal's rate limit
      ansible.builtin.command:
        argv: [systemd-run, --wait, "--unit={{ syslog_ng_unit }}", --property=LogRateLimitIntervalSec=1s,
               --property=LogRateLimitBurst=100000000, python3, -c, "{{ syslog_ng_write }}"]
      changed_when: false

    - name: Check that the lines wait on disk and use less than half of the buffer
      ansible.builtin.shell: du --block-size=1M /var/lib/syslog-ng/*.rqf
      changed_when: false
      register: syslog_ng_waiting
      failed_when: >-
        syslog_ng_waiting.stdout_lines | map('split') | map('first') | map('int')
        | select('gt', 10) | select('lt', 250) | length != topology_logs_hosts | length

    - name: Start VictoriaLogs again
      ansible.builtin.systemd_service:
        name: victorialogs
        state: started

    - name: Wait until all lines have arrived
      ansible.builtin.uri:
        url: "{{ syslog_ng_store }}/query?{{ {'query': counted, 'start': '1h'} | urlencode }}"
        return_content: true
      vars:
        counted: '{unit="{{ syslog_ng_unit }}"} ~"^line .* of many" | stats count() lines'
      register: syslog_ng_lines
      until: (syslog_ng_lines.content | default('{}', true) | from_json).lines | default(0) | int == syslog_ng_many
      retries: 60
      delay: 1

    - name: Check that the lines are in order, even within a microsecond
      ansible.builtin.command:
        argv: [python3, -c, "{{ syslog_ng_read }}"]
      changed_when: false

    - name: Check that no line was dropped
      ansible.builtin.uri:
        url: "http://127.0.0.1:{{ topology_ports.victorialogs }}/metrics"
        return_content: true
      register: syslog_ng_figures
      failed_when: >-
        syslog_ng_figures.content is search('(?m)^vl_(rows_dropped_total.*|too_long_lines_skipped_total) [1-9]')

    - name: Write the metrics of syslog-ng
      ansible.builtin.systemd_service:
        name: syslog-ng-figures
        state: started

    - name: Check the metrics of the buffer and of dropped lines
      ansible.builtin.command: cat /var/lib/prometheus/node-exporter/syslog-ng.prom
      changed_when: false
      register: syslog_ng_told
      failed_when: >-
        syslog_ng_told.stdout_lines | select('search', 'result="dropped"} 0$') | length != topology_logs_hosts | length
        or syslog_ng_told.stdout_lines | select('search', '^syslogng_disk_queue_disk_usage_bytes{.*} [0-9]+$') | length
        != topology_logs_hosts | length
        or syslog_ng_told.stdout | regex_search('syslogng_disk_queue_capacity_bytes{.*} ([0-9]+)', '\\1') | first | int
        < 512000000

    - name: Check that syslog-ng does not run as root
      ansible.builtin.command: pgrep --uid syslog-ng syslog-ng
      changed_when: false
