---
argument_specs:
  main:
    short_description: Prometheus server that monitors every component of the platform, with its alert rules
    description:
      - Takes its targets from the inventory's groups and from the variable `services`. Each host of the group
        prometheus scrapes all targets and sends its alerts to every Alertmanager, so any one of these hosts is enough.
      - Listens with mTLS at the host's address. Only the certificates of Prometheus servers, Grafana and autoscalers
        are accepted.
    options:
      prometheus_rule_files:
        description: Files on the controller with alerts and recording rules of your own.
        type: list
        elements: path
        default: []
      prometheus_scrape_interval:
        description: >-
          Time between two scrapes of a target, as a Prometheus duration. Rules are evaluated at the same interval.
        type: str
        default: 15s
      prometheus_probes:
        description: >-
          URLs that each of these hosts requests as a user would. They must answer with a success status within 5 s.
          The default is the route C(/), or a page of Keycloak if no service has that route.
        type: list
        elements: str
        default: >-
          {{ [] if not topology_url | urlsplit('hostname') else [topology_url ~ '/']
             if '/' in topology_services | map(attribute='routes') | flatten | map(attribute='path', default='')
             else [topology_issuer ~ '/.well-known/openid-configuration'] }}
      prometheus_grafana_url:
        description: >-
          Base URL of the dashboards to which alerts link. If it is empty, alerts only have the dashboard's path.
        type: str
        default: "{{ topology_operators_url ~ '/grafana' if topology_grafana_hosts else '' }}"
      prometheus_retention_time:
        description: How long metrics are kept, as a Prometheus duration. Service levels are measured over 30 days.
        type: str
        default: 31d
      prometheus_retention_size:
        description: >-
          Maximum disk space for metrics. When it is full, the oldest are deleted. The default has room for 31 days of a
          platform such as the lab.
        type: str
        default: 6GB
