---
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  vars:
    alertmanager_url: "https://{{ address }}:{{ topology_ports.alertmanager }}/api/v2/alerts"
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/prometheus.crt"
      client_key: "{{ topology_pki_dir }}/prometheus.key"
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Create the certificate of a Prometheus server
      freehold.platform.certificate:
        name: prometheus
        group: prometheus
        names: ["{{ topology_prometheus_name }}"]

    - name: Create the certificate of another client
      freehold.platform.certificate:
        name: verify

    - name: Copy the program that receives notifications
      ansible.builtin.copy:
        src: receiver.py
        dest: /run/receiver.py
        mode: "0644"

    - name: Start the receiver
      ansible.builtin.command: >-
        systemd-run --quiet --unit=verify-receiver /usr/bin/python3 /run/receiver.py 18080 18025
        {{ topology_pki_dir }}/verify.crt {{ topology_pki_dir }}/verify.key freehold verify
      changed_when: true

    - name: Send alerts of a dead host, of its services, of another host, and one without a receiver
      ansible.builtin.uri:
        url: "{{ alertmanager_url }}"
        method: POST
        body_format: json
        body:
          - labels: {alertname: HostDown, instance: verify, severity: critical}
            annotations:
              summary: 0 of 3 answers.
              dashboard: https://vip/grafana/d/freehold-hosts
              runbook: docs/runbooks/hosts.md#hostdown
          - {labels: {alertname: TargetDown, instance: verify, job: node, severity: warning}}
          - {labels: {alertname: ReplicasMissing, service: verify, severity: warning}}
          - {labels: {alertname: HostsMissing, service: verify, severity: warning}}
          - labels: {alertname: TargetDown, instance: other, job: node, severity: warning}
            annotations:
              summary: It is silent.
              dashboard: https://vip/grafana/d/freehold-edge
              runbook: docs/runbooks/hosts.md#targetdown
          - {labels: {alertname: DeadMansSwitch, severity: none}}
          - {labels: {alertname: Other, severity: none}}

    - name: Check that only the alerts of the dead host are suppressed
      ansible.builtin.uri:
        url: "{{ alertmanager_url }}?inhibited=true&filter=alertname%3DTargetDown"
      register: alertmanager_alerts
      until: >-
        alertmanager_alerts.json | selectattr('labels.instance', 'in', ['verify', 'other'])
        | sort(attribute='labels.instance') | map(attribute='status.inhibitedBy') | map('length') == [0, 1]
      retries: 60
      delay: 1

    - name: Check that the alerts that count over all hosts are suppressed too
      ansible.builtin.uri:
        url: "{{ alertmanager_url }}?filter=service%3Dverify"
      register: alertmanager_missing
      failed_when: alertmanager_missing.json | map(attribute='status.inhibitedBy') | map('length') != [1, 1]

    # Requests have a `body`, mails have none.
    - name: Check that each receiver gets exactly the alerts of its severities
      ansible.builtin.uri:
        url: http://127.0.0.1:18080/
      register: alertmanager_told
      vars:
        came: "{{ alertmanager_told.json | default([]) }}"
        posted: "{{ came | selectattr('body.alerts', 'defined') }}"
        heard:
          pager: >-
            {{ posted | selectattr('to', 'eq', 'pager') | map(attribute='body.alerts') | flatten
                | map(attribute='labels') }}
          tickets: >-
            {{ posted | selectattr('to', 'eq', 'tickets') | map(attribute='body.alerts') | flatten
                | map(attribute='labels') }}
          heartbeat: >-
            {{ posted | selectattr('to', 'eq', 'heartbeat') | map(attribute='body.alerts') | flatten
                | map(attribute='labels') }}
          chat: >-
            {{ came | selectattr('to', 'eq', 'chat') | map(attribute='body.attachments.0.title') | unique | sort }}
          mail: "{{ came | selectattr('to', 'eq', 'team@example.com') | map(attribute='subject') | unique }}"
      until: >-
        heard.pager | map(attribute='alertname') | unique == ['HostDown']
        and heard.tickets | map(attribute='instance') | unique == ['other']
        and heard.heartbeat | map(attribute='alertname') | unique == ['DeadMansSwitch']
        and heard.chat == ['critical: HostDown on verify', 'warning: TargetDown on other']
        and heard.mail == ['critical: HostDown on verify']
      retries: 60
      delay: 1

    - name: Check that chat messages and mails contain the value, the dashboard's URL and the runbook
      ansible.builtin.assert:
        that:
          - chat.text == words
          - chat.title_link | default('') == ''
          - chat.fallback == chat.title
          - mail.text == words
          - mail.kinds == ['text/plain']
          - mail.from == 'freehold@example.com'
      vars:
        chat: "{{ (alertmanager_told.json | selectattr('to', 'eq', 'chat') | map(attribute='body.attachments.0')
                   | selectattr('title', 'search', 'HostDown'))[0] }}"
        mail: "{{ (alertmanager_told.json | selectattr('to', 'eq', 'team@example.com'))[0] }}"
        words: |-
          0 of 3 answers.
          Dashboard: https://vip/grafana/d/freehold-hosts
          Runbook: docs/runbooks/hosts.md#hostdown

    - name: Check that an alert without a receiver is not sent
      ansible.builtin.uri:
        url: "{{ alertmanager_url }}?filter=alertname%3DOther"
      register: alertmanager_nobodys
      failed_when: >-
        alertmanager_nobodys.json | map(attribute='receivers') | flatten | map(attribute='name') | list != ['nobody']

    - name: Check that another certificate of the CA is refused
      ansible.builtin.uri:
        url: "{{ alertmanager_url }}"
        client_cert: "{{ topology_pki_dir }}/verify.crt"
        client_key: "{{ topology_pki_dir }}/verify.key"
      register: alertmanager_other
      failed_when: alertmanager_other.status != -1 or 'No such file' in alertmanager_other.msg

    - name: Check that other users cannot read the configuration, which may contain secrets
      ansible.builtin.command: runuser -u nobody -- cat /etc/prometheus/alertmanager.yml
      changed_when: false
      register: alertmanager_read
      failed_when: "'Permission denied' not in alertmanager_read.stderr"

    - name: Switch to the mail port that has no STARTTLS
      ansible.builtin.include_role:
        name: alertmanager
      vars:
        alertmanager_receivers:
          - {name: night, severities: [critical], email_to: night@example.com}
        alertmanager_smtp_host: localhost:465
        alertmanager_smtp_from: freehold@example.com
        alertmanager_smtp_user: freehold
        alertmanager_smtp_password: verify
        alertmanager_group_wait: 1s

    - name: Send another alert
      ansible.builtin.uri:
        url: "{{ alertmanager_url }}"
        method: POST
        body_format: json
        body:
          - labels: {alertname: HostDown, instance: late, severity: critical}

    - name: Check that its mail arrives
      ansible.builtin.uri:
        url: http://127.0.0.1:18080/
      register: alertmanager_late
      until: >-
        'critical: HostDown on late'
        in alertmanager_late.json | selectattr('to', 'eq', 'night@example.com') | map(attribute='subject')
      retries: 60
      delay: 1

    - name: Stop the receiver
      ansible.builtin.systemd_service:
        name: verify-receiver
        state: stopped
