---
# tests/system/platform/test_dashboards.py checks what Grafana shows. That needs a whole lab with Prometheus,
# VictoriaLogs, Jaeger and Keycloak.
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  vars:
    grafana_given: "{{ topology_grafana_hosts | length > 0 }}"
    grafana_traces:
      - /etc/grafana
      - /etc/systemd/system/grafana.service
      - "{{ topology_pki_dir }}/grafana.key"
      - /var/lib/grafana
  roles:
    - role: topology
  tasks:
    - name: Look for the files that the role creates
      ansible.builtin.stat:
        path: "{{ item }}"
      loop: "{{ grafana_traces }}"
      register: grafana_found

    - name: Check that all of them exist if Grafana is available, and otherwise none
      ansible.builtin.assert:
        that: grafana_found.results | map(attribute='stat.exists') | unique == [grafana_given]

    - name: Check that Grafana is healthy
      ansible.builtin.uri:
        url: http://127.0.0.1:3000/grafana/api/health
      register: grafana_answer
      until: grafana_answer is succeeded
      retries: 60
      delay: 1
      when: grafana_given

    - name: Check that Grafana requires a login
      ansible.builtin.uri:
        url: http://127.0.0.1:3000/grafana/api/search
        status_code: 401
      when: grafana_given
