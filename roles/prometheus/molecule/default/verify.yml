---
- name: Verify
  hosts: ops1
  become: true
  gather_facts: false
  vars:
    services: "{{ topology_order_services | map('combine', {'scaling': {}}) }}"
    prometheus_url: "https://{{ address }}:{{ topology_ports.prometheus }}/api/v1"
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ topology_ca_file }}"
      client_cert: "{{ topology_pki_dir }}/prometheus.crt"
      client_key: "{{ topology_pki_dir }}/prometheus.key"
      return_content: true
  roles:
    - role: topology
  tasks:
    - name: Check that Prometheus scrapes itself
      ansible.builtin.uri:
        url: "{{ prometheus_url }}/query?{{ {'query': own} | urlencode }}"
      vars:
        own: 'up{job="prometheus", instance="{{ inventory_hostname }}"}'
      register: prometheus_up
      until: prometheus_up.json.data.result | default([]) | map(attribute='value.1') == ['1']
      retries: 60
      delay: 1

    - name: Check that Prometheus has targets for every service
      ansible.builtin.uri:
        url: "{{ prometheus_url }}/targets?scrapePool=services"
      register: prometheus_targets
      # Prometheus updates the targets every five seconds, and later on a busy machine.
      until: >-
        prometheus_targets.json.data.activeTargets | default([]) | map(attribute='labels.service') | unique | sort
        == services | map(attribute='name') | sort
      retries: 60
      delay: 1

    - name: Check that the probe of the site fails without an edge host
      ansible.builtin.uri:
        url: "{{ prometheus_url }}/query?query=probe_success"
      register: prometheus_probe
      until: prometheus_probe.json.data.result | default([]) | map(attribute='value.1') == ['0']
      retries: 60
      delay: 1

    - name: Check that the dead man's switch fires and has the full URL of its dashboard
      ansible.builtin.uri:
        url: "{{ prometheus_url }}/alerts"
      register: prometheus_alerts
      until: >-
        prometheus_alerts.json.data.alerts | default([]) | selectattr('labels.alertname', 'eq', 'DeadMansSwitch')
        | map(attribute='annotations.dashboard') == ['https://grafana.example.com/d/freehold-monitoring']
      retries: 60
      delay: 1

    - name: Create the certificates of a Grafana server and of another client
      freehold.platform.certificate:
        name: "{{ item.name }}"
        names: "{{ item.names }}"
      loop:
        - {name: verify_grafana, names: ["{{ topology_grafana_name }}"]}
        - {name: verify, names: []}

    - name: Check that Grafana can read metrics
      ansible.builtin.uri:
        url: "{{ prometheus_url }}/query?query=up"
        client_cert: "{{ topology_pki_dir }}/verify_grafana.crt"
        client_key: "{{ topology_pki_dir }}/verify_grafana.key"

    - name: Check that the other client is refused
      ansible.builtin.uri:
        url: "{{ prometheus_url }}/alerts"
        client_cert: "{{ topology_pki_dir }}/verify.crt"
        client_key: "{{ topology_pki_dir }}/verify.key"
      register: prometheus_other
      failed_when: prometheus_other.status != -1 or 'No such file' in prometheus_other.msg
