---
# Its part of the host's memory. validate.yml adds them up.
__grafana_budget_mb: "{{ grafana_memory_mb // 2 }}"

# The vendor's archive. Its checksum is also in Arch Linux's package grafana-bin.
__grafana_artifact:
  name: grafana
  version: 12.4.2
  file: grafana_12.4.2_23531306697_linux_amd64.tar.gz
  sha256: f240b200a803bf64592fae645331750c2681df5f07496743d714db12393a591f
  release: https://dl.grafana.com/grafana/release/12.4.2/grafana_12.4.2_23531306697_linux_amd64.tar.gz
  arm64: {sha256: 28f37f0952e923e90aed02c7d71cef7443705a9a37ba5439b76d7f72aeb1a63f}
  optional: true

# Grafana's plugin for VictoriaLogs, licensed under Apache 2.0. Its checksum is also in the Nix package.
__grafana_logs_artifact:
  name: victoriametrics-logs-datasource
  version: 0.29.0
  file: victoriametrics-logs-datasource-0.29.0.zip
  sha256: cd3651502586c09d36fe17b02443dc95f1169536105348d4503cb1b919324470
  release: https://grafana.com/api/plugins/victoriametrics-logs-datasource/versions/0.29.0/download
  optional: true

__grafana_source: >-
  {{ topology_state_dir ~ '/artifacts/'
     ~ __grafana_artifact.file | replace('amd64', topology_download_architecture) }}
__grafana_given: "{{ __grafana_source is file }}"
__grafana_logs_source: "{{ topology_state_dir }}/artifacts/{{ __grafana_logs_artifact.file }}"
__grafana_logs_given: "{{ __grafana_logs_source is file }}"
__grafana_home: "/opt/grafana-{{ __grafana_artifact.version }}"
# Files that are only needed to develop Grafana.
__grafana_left_out: ["*.map", "*/docs", "*/npm-artifacts", "*/packaging", "*/storybook", "*/tools"]
# Each version of the plugin has its own folder. Grafana reads only this one.
__grafana_plugins: "/opt/{{ __grafana_logs_artifact.name }}-{{ __grafana_logs_artifact.version }}"
__grafana_config: /etc/grafana/grafana.ini
__grafana_provisioning: /etc/grafana/provisioning
__grafana_dashboards: /etc/grafana/dashboards
__grafana_built: "{{ role_path }}/../../dashboards/build"
# The host proxy forwards requests to this port (topology_host_services).
__grafana_port: "{{ (topology_host_services | selectattr('name', 'eq', 'grafana') | first).port }}"
# The host proxy forwards only reading requests from here to VictoriaLogs and Jaeger. Prometheus accepts no changes.
__grafana_stores: "http://127.0.0.1:{{ topology_ports.grafana_sources | default(15428) }}"

__grafana_files: >-
  {{ [{'src': 'grafana.ini.j2', 'dest': __grafana_config, 'group': 'grafana', 'mode': '0640', 'secret': true},
      {'src': 'datasources.yml.j2', 'dest': __grafana_provisioning ~ '/datasources/freehold.yml'},
      {'src': 'dashboards.yml.j2', 'dest': __grafana_provisioning ~ '/dashboards/freehold.yml'},
      {'src': 'grafana.service.j2', 'dest': '/etc/systemd/system/grafana.service'}]
     + __grafana_dashboard_files }}
# Grafana looks for changed files every 30 seconds.
__grafana_dashboard_files: >-
  {%- set files = [] -%}
  {%- for path in query('ansible.builtin.fileglob', __grafana_built ~ '/*.json') | sort
        + [role_path | dirname] | product(topology_application.grafana_dashboard_files | default([])) | map('path_join')
        + grafana_dashboard_files -%}
  {%- set name = 'own-' ~ loop.revindex ~ '.json' if path in grafana_dashboard_files else path | basename -%}
  {%- set _ = files.append({'content': lookup('ansible.builtin.file', path, rstrip=false),
                            'dest': __grafana_dashboards ~ '/' ~ name}) -%}
  {%- endfor -%}
  {{ files }}

__grafana_rules:
  - that: grafana_dashboard_files | select('abs') | select('file') | length == grafana_dashboard_files | length
    msg: >-
      grafana_dashboard_files must have absolute paths of files (it has {{ grafana_dashboard_files | join(', ') }}).
  - that: >-
      not __grafana_given
      or [grafana_admin_password, grafana_secret_key, grafana_oidc_client_secret] | select | length == 3
    msg: >-
      grafana_admin_password, grafana_secret_key and grafana_oidc_client_secret must not be empty. In the lab
      `freehold up` generates them; elsewhere set them in inventories/NAME/group_vars/all/vault.yml.
  - that: inventory_hostname in groups['prometheus'] | default([])
    msg: >-
      {{ inventory_hostname }} is in the group grafana, but not in prometheus, whose metrics Grafana shows. Put it into
      both groups or neither.
  - that: not topology_logs_hosts or inventory_hostname in topology_logs_hosts
    msg: >-
      {{ inventory_hostname }} is in the group grafana, but not in logs, whose logs Grafana shows. Put it into both
      groups or neither.
  - that: not topology_jaeger_hosts or inventory_hostname in topology_jaeger_hosts
    msg: >-
      {{ inventory_hostname }} is in the group grafana, but not in jaeger, whose traces Grafana shows. Put it into both
      groups or neither.
  - that: grafana_memory_mb >= 256 and grafana_memory_mb <= memory_mb | int
    msg: >-
      grafana_memory_mb must be between 256 and memory_mb of {{ inventory_hostname }}, {{ memory_mb }} (it is
      {{ grafana_memory_mb }}).
