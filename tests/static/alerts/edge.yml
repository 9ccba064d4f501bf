---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/edge.yml, ../../../roles/prometheus/files/rules/services.yml]
evaluation_interval: 15s
tests:
  - name: "A service that an operator has stopped raises no alert"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="shop_2000_1", server="app1", state="UP", zone="a"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="shop_2000_1", server="app1", state="DOWN", zone="a"}'
        values: '1x100'
      - series: 'freehold_service_stopped{instance="app1", job="replicas", service="shop", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: HaproxyServerDown, exp_alerts: []}
  - name: "HaproxyServerDown: named by the host that is down"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app1", state="UP", zone="a"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app1", state="DOWN", zone="a"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app2", state="UP", zone="a"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app2", state="DOWN", zone="a"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app1-unasked", state="UP", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 2m
        alertname: HaproxyServerDown
        exp_alerts:
          - exp_labels:
              instance: "app1"
              server: "app1"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#haproxyserverdown"
              summary: "Health checks of app1 fail. HAProxy backends that send it no requests: 1."
  - name: "HaproxyServerDown: not yet"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app1", state="UP", zone="a"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app1", state="DOWN", zone="a"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app2", state="UP", zone="a"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app2", state="DOWN", zone="a"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api", server="app1-unasked", state="UP", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 2m
        alertname: HaproxyServerDown
        exp_alerts: []
  - name: "HaproxyServerDown: does not fire before HostDown, which silences it and can take 75 s"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="grafana", server="ops1", state="DOWN", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 75s
        alertname: HaproxyServerDown
        exp_alerts: []
  - name: "HaproxyServerDown: 2 replicas on 3 hosts leave one without"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app1", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app2", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_300_29_retry_posts", server="app1", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_300_29_retry_posts", server="app2", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_300_29_retry_posts", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app1", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app2", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app3", job="replicas", service="orders-api"}'
        values: '0x100'
    alert_rule_test:
      - {eval_time: 20m, alertname: HaproxyServerDown, exp_alerts: []}
  - name: "HaproxyServerDown: a singleton with any kind of route runs on another host"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="web_3600000_1_standard", server="app2", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="web_0_1_90_grpc_standard", server="app2", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="web_2000_1_9000", server="app2", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="web_tcp", server="app2", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app2", job="replicas", service="web"}'
        values: '0x100'
    alert_rule_test:
      - {eval_time: 20m, alertname: HaproxyServerDown, exp_alerts: []}
  - name: "HaproxyServerDown: 2 replicas on 5 hosts, and one of the two is down"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app1", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app2", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app4", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app5", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app1", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app2", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app3", job="replicas", service="orders-api"}'
        values: '0x100'
      - series: 'freehold_replicas_wanted{instance="app4", job="replicas", service="orders-api"}'
        values: '0x100'
      - series: 'freehold_replicas_wanted{instance="app5", job="replicas", service="orders-api"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: HaproxyServerDown
        exp_alerts:
          - exp_labels: {instance: "app2", server: "app2", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#haproxyserverdown"
              summary: "Health checks of app2 fail. HAProxy backends that send it no requests: 1."
  - name: "HaproxyServerDown: a host gets its first replica, which does not start"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app1", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app2", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app1", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app2", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app3", job="replicas", service="orders-api"}'
        values: '0x40 1x60'
    alert_rule_test:
      - {eval_time: 10m, alertname: HaproxyServerDown, exp_alerts: []}
      - eval_time: 12m
        alertname: HaproxyServerDown
        exp_alerts:
          - exp_labels: {instance: "app3", server: "app3", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#haproxyserverdown"
              summary: "Health checks of app3 fail. HAProxy backends that send it no requests: 1."
  - name: "HaproxyServerDown: a host without a replica of one service, whose replica of another is down"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="shop_2000_1", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge2", job="haproxy", proxy="orders-api_2000_3", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'haproxy_server_status{instance="edge2", job="haproxy", proxy="shop_2000_1", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app3", job="replicas", service="orders-api"}'
        values: '0x100'
      - series: 'freehold_replicas_wanted{instance="app3", job="replicas", service="shop"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: HaproxyServerDown
        exp_alerts:
          - exp_labels: {instance: "app3", server: "app3", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#haproxyserverdown"
              summary: "Health checks of app3 fail. HAProxy backends that send it no requests: 2."
  - name: "HaproxyServerDown: a service with a fixed number of replicas on each host reports no number"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="shop_0_1", server="app1", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="shop_0_1", server="app2", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app1", job="replicas", service="orders-api"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app2", job="replicas", service="orders-api"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: HaproxyServerDown
        exp_alerts:
          - exp_labels: {instance: "app2", server: "app2", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#haproxyserverdown"
              summary: "Health checks of app2 fail. HAProxy backends that send it no requests: 1."
  - name: "HaproxyServerDown: hosts that do not run a service are not in its backend"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="grafana_30000_1", server="ops1", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="grafana_30000_1", server="ops2", state="DOWN"}'
        values: '0x100'
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app1", state="DOWN"}'
        values: '0x100'
      - series: 'freehold_replicas_wanted{instance="app1", job="replicas", service="orders-api"}'
        values: '2x100'
    alert_rule_test:
      - {eval_time: 5m, alertname: HaproxyServerDown, exp_alerts: []}
  - name: "HaproxyServerDown: a host that does not report how many replicas it should run"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="orders-api_2000_3", server="app3", state="DOWN"}'
        values: '1x100'
      - series: 'freehold_replicas_wanted{instance="app3", job="replicas", service="orders-api"}'
        values: '0x40 stale'
    alert_rule_test:
      - {eval_time: 10m, alertname: HaproxyServerDown, exp_alerts: []}
      - eval_time: 13m
        alertname: HaproxyServerDown
        exp_alerts:
          - exp_labels: {instance: "app3", server: "app3", severity: "warning"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#haproxyserverdown"
              summary: "Health checks of app3 fail. HAProxy backends that send it no requests: 1."
  - name: "HaproxyConnectionsFull: 3,400 of 4,000"
    interval: 15s
    input_series:
      - series: 'haproxy_process_current_connections{instance="edge1", job="haproxy", zone="a"}'
        values: '3400x100'
      - series: 'haproxy_process_max_connections{instance="edge1", job="haproxy", zone="a"}'
        values: '4000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HaproxyConnectionsFull
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              job: "haproxy"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge1"
              runbook: "docs/runbooks/edge.md#haproxyconnectionsfull"
              summary: "HAProxy on edge1 uses 85% of the connections that it allows."
  - name: "HaproxyConnectionsFull: one port, while the process has room"
    interval: 15s
    input_series:
      - series: 'haproxy_process_current_connections{instance="edge1", job="haproxy", zone="a"}'
        values: '500x100'
      - series: 'haproxy_process_max_connections{instance="edge1", job="haproxy", zone="a"}'
        values: '6000x100'
      - series: 'haproxy_frontend_current_sessions{instance="edge1", job="haproxy", zone="a", proxy="mqtt_tcp"}'
        values: '450x100'
      - series: 'haproxy_frontend_limit_sessions{instance="edge1", job="haproxy", zone="a", proxy="mqtt_tcp"}'
        values: '500x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HaproxyConnectionsFull
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              job: "haproxy"
              proxy: "mqtt_tcp"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge1"
              runbook: "docs/runbooks/edge.md#haproxyconnectionsfull"
              summary: "HAProxy on edge1 uses 90% of the connections that it allows for mqtt_tcp."
  - name: "HaproxyConnectionsFull: not yet"
    interval: 15s
    input_series:
      - series: 'haproxy_process_current_connections{instance="edge1", job="haproxy", zone="a"}'
        values: '3000x100'
      - series: 'haproxy_process_max_connections{instance="edge1", job="haproxy", zone="a"}'
        values: '4000x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: HaproxyConnectionsFull
        exp_alerts: []
  - name: "ProbeFails: the edge does not answer"
    interval: 15s
    input_series:
      - series: 'probe_success{instance="ops1", job="probe", url="https://10.0.0.1/", zone="a"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 2m
        alertname: ProbeFails
        exp_alerts:
          - exp_labels:
              instance: "ops1"
              job: "probe"
              severity: "critical"
              url: "https://10.0.0.1/"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=ops1"
              runbook: "docs/runbooks/edge.md#probefails"
              summary: "A test request from ops1 to https://10.0.0.1/ fails, so users may get no answer (probe_success is 0)."
  - name: "ProbeFails: not yet"
    interval: 15s
    input_series:
      - series: 'probe_success{instance="ops1", job="probe", url="https://10.0.0.1/", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 2m
        alertname: ProbeFails
        exp_alerts: []
  - name: "CertificateEndsSoon: in ten days"
    interval: 15s
    input_series:
      - series: 'probe_ssl_earliest_cert_expiry{instance="ops1", job="probe", url="https://10.0.0.1/", zone="a"}'
        values: '864060x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsSoon
        exp_alerts:
          - exp_labels:
              severity: "warning"
              url: "https://10.0.0.1/"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/certificates.md#certificateendssoon"
              summary: "The certificate that users see at https://10.0.0.1/ expires in 10d 0h 0m 0s."
  - name: "CertificateEndsSoon: one for connections between hosts"
    interval: 15s
    input_series:
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="patroni", instance="data1", job="node", zone="a"}'
        values: '864060x100'
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="ca", instance="data1", job="node", zone="a"}'
        values: '86400000x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsSoon
        exp_alerts:
          - exp_labels:
              certificate: "patroni"
              instance: "data1"
              severity: "warning"
              zone: "a"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/certificates.md#certificateendssoon"
              summary: "data1: the certificate patroni expires in 10d 0h 0m 0s."
  - name: "CertificateEndsSoon: the file is new, but a port still uses the previous one"
    interval: 15s
    input_series:
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="patroni", instance="data1", job="node", zone="a"}'
        values: '7776000x100'
      - series: 'host_certificate_served_not_after_timestamp_seconds{certificate="patroni", instance="data1", port="8008", zone="a"}'
        values: '864300x100'
    alert_rule_test:
      - eval_time: 5m
        alertname: CertificateEndsSoon
        exp_alerts:
          - exp_labels: {certificate: "patroni", instance: "data1", severity: "warning", zone: "a"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/certificates.md#certificateendssoon"
              summary: "data1: the certificate patroni expires in 10d 0h 0m 0s."
  - name: "CertificateEndsSoon: one for connections between hosts, not yet"
    interval: 15s
    input_series:
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="patroni", instance="data1", job="node", zone="a"}'
        values: '2592000x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsSoon
        exp_alerts: []
  - name: "CertificateEndsSoon: not yet"
    interval: 15s
    input_series:
      - series: 'probe_ssl_earliest_cert_expiry{instance="ops1", job="probe", url="https://10.0.0.1/", zone="a"}'
        values: '2592000x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsSoon
        exp_alerts: []

  - name: "CertificateEndsSoon: the public one of an edge host that the probe does not reach"
    interval: 15s
    input_series:
      - series: 'probe_ssl_earliest_cert_expiry{instance="ops1", job="probe", url="https://10.0.0.1/", zone="a"}'
        values: '2592000x100'
      - series: 'host_certificate_public_not_after_timestamp_seconds{certificate="public", instance="edge2", zone="b"}'
        values: '864060x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsSoon
        exp_alerts:
          - exp_labels: {certificate: "public", instance: "edge2", severity: "warning", zone: "b"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/certificates.md#certificateendssoon"
              summary: "edge2: the certificate public expires in 10d 0h 0m 0s."

  - name: "PublicCertificateMissing: on one host, while another got it at its second check"
    interval: 1m
    input_series:
      - series: 'host_certificate_public_refused_names{instance="edge1", job="node", zone="a"}'
        values: '2x11 0x20'
      - series: 'host_certificate_public_refused_names{instance="edge2", job="node", zone="b"}'
        values: '2x31'
    alert_rule_test:
      - eval_time: 11m
        alertname: PublicCertificateMissing
        exp_alerts: []
      - eval_time: 16m
        alertname: PublicCertificateMissing
        exp_alerts:
          - exp_labels: {instance: "edge2", job: "node", severity: "critical", zone: "b"}
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge2"
              runbook: "docs/runbooks/certificates.md#publiccertificatemissing"
              summary: "edge2 has no valid public certificate for 2 of the site's names, so browsers warn its users."

  - name: "CertificateEndsInDays: in four days, but not in six"
    interval: 15s
    input_series:
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="patroni", instance="data1", job="node", zone="a"}'
        values: '345660x100'
      - series: 'host_certificate_not_after_timestamp_seconds{certificate="etcd", instance="data1", job="node", zone="a"}'
        values: '518460x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsInDays
        exp_alerts:
          - exp_labels: {certificate: "patroni", instance: "data1", severity: "critical", zone: "a"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/certificates.md#certificateendsindays"
              summary: "data1: the certificate patroni expires in 4d 0h 0m 0s."

  - name: "CertificateEndsInDays: not yet"
    interval: 15s
    input_series:
      - series: 'probe_ssl_earliest_cert_expiry{instance="ops1", job="probe", url="https://10.0.0.1/", zone="a"}'
        values: '864060x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: CertificateEndsInDays
        exp_alerts: []
  - name: "WafDown: nginx does not answer"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="waf", server="local", state="UP"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: WafDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              job: "haproxy"
              proxy: "waf"
              server: "local"
              severity: "critical"
              state: "UP"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge1"
              runbook: "docs/runbooks/edge.md#wafdown"
              summary: "The WAF on edge1 does not answer (0 servers are up), so requests that it must inspect fail."
  - name: "WafDown: it answers"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="waf", server="local", state="UP"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: WafDown
        exp_alerts: []
  - name: "WafBlocksMany: 6 % of the requests"
    interval: 15s
    input_series:
      - series: 'haproxy_frontend_http_responses_total{job="haproxy", proxy="users"}'
        values: '0+1500x100'
      - series: 'haproxy_backend_responses_denied_total{job="haproxy", proxy="waf"}'
        values: '0+90x100'
    alert_rule_test:
      - eval_time: 21m
        alertname: WafBlocksMany
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#wafblocksmany"
              summary: "The WAF blocks 6 requests a second, which is more than 5 % of all."
  - name: "WafBlocksMany: 4 % of the requests"
    interval: 15s
    input_series:
      - series: 'haproxy_frontend_http_responses_total{job="haproxy", proxy="users"}'
        values: '0+1500x100'
      - series: 'haproxy_backend_responses_denied_total{job="haproxy", proxy="waf"}'
        values: '0+60x100'
    alert_rule_test:
      - eval_time: 21m
        alertname: WafBlocksMany
        exp_alerts: []
  - name: "LimitsRefuseMany: 6 % of the requests"
    interval: 15s
    input_series:
      - series: 'haproxy_frontend_http_responses_total{job="haproxy", proxy="users"}'
        values: '0+1500x100'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", proxy="limited"}'
        values: '0+90x100'
    alert_rule_test:
      - eval_time: 21m
        alertname: LimitsRefuseMany
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#limitsrefusemany"
              summary: "Limits refuse 6 requests a second, which is more than 5 % of all."
  - name: "LimitsRefuseMany: 4 % of the requests"
    interval: 15s
    input_series:
      - series: 'haproxy_frontend_http_responses_total{job="haproxy", proxy="users"}'
        values: '0+1500x100'
      - series: 'haproxy_backend_http_responses_total{job="haproxy", proxy="limited"}'
        values: '0+60x100'
    alert_rule_test:
      - eval_time: 21m
        alertname: LimitsRefuseMany
        exp_alerts: []
  - name: "CacheDown: Varnish does not answer"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="cache", server="local", state="UP"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 6m
        alertname: CacheDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              job: "haproxy"
              proxy: "cache"
              server: "local"
              severity: "warning"
              state: "UP"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge1"
              runbook: "docs/runbooks/edge.md#cachedown"
              summary: "The cache on edge1 does not answer (0 servers are up), so the services get all its requests."
  - name: "CacheDown: during a restart"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="cache", server="local", state="UP"}'
        values: '0x8 1x100'
    alert_rule_test:
      - eval_time: 6m
        alertname: CacheDown
        exp_alerts: []
  - name: "DnsDown: PowerDNS does not answer"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="dns", server="local", state="UP"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: DnsDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              job: "haproxy"
              proxy: "dns"
              server: "local"
              severity: "warning"
              state: "UP"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge1"
              runbook: "docs/runbooks/edge.md#dnsdown"
              summary: "The name server on edge1 does not answer (0 servers are up), so some users wait for another one."
  - name: "DnsDown: during a restart"
    interval: 15s
    input_series:
      - series: 'haproxy_server_status{instance="edge1", job="haproxy", proxy="dns", server="local", state="UP"}'
        values: '0x4 1x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: DnsDown
        exp_alerts: []
  - name: "BgpSessionDown: a router does not answer"
    interval: 15s
    input_series:
      - series: 'freehold_bgp_session_up{instance="edge1", router="192.0.2.1"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: BgpSessionDown
        exp_alerts:
          - exp_labels:
              instance: "edge1"
              router: "192.0.2.1"
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-edge?var-host=edge1"
              runbook: "docs/runbooks/edge.md#bgpsessiondown"
              summary: "edge1 has 0 BGP sessions with 192.0.2.1, so it gets no users from there."
  - name: "BgpSessionDown: during a restart"
    interval: 15s
    input_series:
      - series: 'freehold_bgp_session_up{instance="edge1", router="192.0.2.1"}'
        values: '0x4 1x100'
    alert_rule_test:
      - eval_time: 3m
        alertname: BgpSessionDown
        exp_alerts: []
