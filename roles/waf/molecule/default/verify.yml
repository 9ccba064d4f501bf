---
# Sends requests through HAProxy. tests/system/edge has many more, for a whole platform.
- name: Verify
  hosts: edge1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  roles:
    - role: topology
  tasks:
    - name: Start the audit log, as a blocked request does
      ansible.builtin.systemd_service:
        name: waf-audit.service
        state: started

    # All checks below must also hold for a WAF that was off.
    - name: Turn the WAF off
      ansible.builtin.include_role:
        name: waf
        tasks_from: remove.yml

    - name: Turn it on again
      ansible.builtin.include_role:
        name: waf

    - name: Wait until HAProxy uses it again
      ansible.builtin.uri:
        url: "https://{{ address }}/v1/products?q=%3Cscript%3E"
        ca_path: "{{ topology_ca_file }}"
        status_code: 403
      register: waf_again
      until: waf_again.status == 403
      retries: 60
      delay: 1

    - name: Check which requests are blocked
      ansible.builtin.uri:
        url: "https://{{ address }}{{ item.path }}"
        ca_path: "{{ topology_ca_file }}"
        status_code: "{{ item.status }}"
      register: waf_answers
      loop:
        - {path: /v1/products/A-1, status: 503}
        - {path: "/v1/products?code=1%27+OR+%271%27=%271", status: 503}
        - {path: "/v1/products?q=1%27+OR+%271%27=%271private", status: 403}
        - {path: "/watched/?q=1%27+OR+%271%27=%271private", status: 503}

    - name: Check that the audit log has the field, but not its value
      ansible.builtin.command: journalctl --unit=waf --unit=waf-audit --output=cat
      changed_when: false
      register: waf_audit
      until: waf_answers.results[3].x_request_id in waf_audit.stdout
      retries: 60
      delay: 1
      failed_when: >-
        'private' in waf_audit.stdout
        or waf_lines | map(attribute='blocked') != [true, false]
        or waf_lines | map(attribute='findings.0.field') != ['q', 'q']
      vars:
        waf_lines: "{{ (waf_audit.stdout_lines | select('match', '{') | map('from_json'))[-2:] }}"

    - name: Check that only a request that fits the document skips the rule engine
      ansible.builtin.command: journalctl -u haproxy --output=cat --grep={{ waf_answers.results[item].x_request_id }}
      changed_when: false
      register: waf_logged
      failed_when: "waf_logged.rc != 0 or ('\"backend\": \"waf\"' in waf_logged.stdout) != (item == 1)"
      loop: [0, 1]
