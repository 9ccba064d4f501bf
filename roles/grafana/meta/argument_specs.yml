---
argument_specs:
  main:
    short_description: Grafana, which shows dashboards, logs and traces to operators
    description:
      - Shows the dashboards of dashboards/build, with the metrics, logs and traces of the Prometheus, VictoriaLogs and
        Jaeger on its own host.
      - Users open C(/grafana/) at the edge and log in through Keycloak. They must be in C(topology_operators).
      - Optional. If no source provides the program, this role does nothing, and C(freehold status)
        shows it.
      - The panels with logs need the plugin C(victoriametrics-logs-datasource). If no source provides it, they stay
        empty.
      - Needs the host proxy on its hosts. Each host of the group grafana has its own users and settings. The edge sends
        a browser always to the same host.
    options:
      grafana_dashboard_files:
        description: Files on the controller with dashboards of your own, as JSON.
        type: list
        elements: path
        default: []
      grafana_memory_mb:
        description: Memory limit in MiB.
        type: int
        default: 384
      grafana_admin_password:
        description: >-
          Password of the user C(admin), for the API on the loopback of Grafana's hosts. Grafana reads it only at its
          first start.
        type: str
        no_log: true
        default: ""
      grafana_secret_key:
        description: Key that encrypts the secrets in Grafana's database.
        type: str
        no_log: true
        default: ""
      grafana_oidc_client_secret:
        description: Secret of the client C(grafana) in Keycloak, which the role keycloak creates.
        type: str
        no_log: true
        default: ""
