---
groups:
  - name: edge
    rules:
      # Of each port, and of all ports together, which has no label `proxy`.
      - record: proxy:haproxy_connections_used:ratio
        expr: >-
          haproxy_frontend_current_sessions / haproxy_frontend_limit_sessions
          or haproxy_process_current_connections / haproxy_process_max_connections

      # The label `instance` is the host that is down, so that HostDown silences this alert. Backends are named
      # SERVICE_MORE. For a singleton, or if the replicas follow the load, each host reports how many it should run.
      # With two replicas on three hosts, one host has none and must not raise this alert. Without any healthy host, a
      # service is stopped, or ServiceDown reports it.
      - alert: HaproxyServerDown
        expr: >-
          label_replace(count by (server) (
          label_replace(haproxy_server_status{job="haproxy", state="DOWN", server!~".+-unasked|local"} == 1,
          "service", "$1", "proxy", "([^_]+)_([0-9].+|tcp)")
          unless on (service, server) label_replace(freehold_replicas_wanted == 0, "server", "$1", "instance", "(.+)")
          unless on (service) service:hosts_up:count == 0),
          "instance", "$1", "server", "(.+)")
        # HAProxy notices a dead host earlier than Prometheus, but HostDown must fire first to silence this alert. That
        # can take 70 s: a scrape (15 s) that ends in a timeout (10 s), an evaluation (15 s) and the 30 s of HostDown.
        for: 90s
        labels: {severity: warning}
        annotations:
          summary: >-
            Health checks of {{ $labels.server }} fail.
            HAProxy backends that send it no requests: {{ $value }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#haproxyserverdown
      - alert: WafDown
        expr: haproxy_server_status{job="haproxy", proxy="waf", state="UP"} == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: >-
            The WAF on {{ $labels.instance }} does not answer ({{ $value }} servers are up), so requests that it must
            inspect fail.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/edge.md#wafdown
      - alert: WafBlocksMany
        expr: >-
          sum(rate(haproxy_backend_responses_denied_total{job="haproxy", proxy="waf"}[5m])) > 0.1
          > 0.05 * sum(rate(haproxy_frontend_http_responses_total{job="haproxy", proxy="users"}[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The WAF blocks {{ $value | humanize }} requests a second, which is more than 5 % of all.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#wafblocksmany
      - alert: CacheDown
        expr: haproxy_server_status{job="haproxy", proxy="cache", server="local", state="UP"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The cache on {{ $labels.instance }} does not answer ({{ $value }} servers are up), so the services get all
            its requests.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/edge.md#cachedown
      - alert: DnsDown
        expr: haproxy_server_status{job="haproxy", proxy="dns", server="local", state="UP"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            The name server on {{ $labels.instance }} does not answer ({{ $value }} servers are up), so some users wait
            for another one.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/edge.md#dnsdown
      - alert: BgpSessionDown
        expr: freehold_bgp_session_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} has {{ $value }} BGP sessions with {{ $labels.router }}, so it gets no users from
            there.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/edge.md#bgpsessiondown
      - alert: LimitsRefuseMany
        expr: >-
          sum(rate(haproxy_backend_http_responses_total{job="haproxy", proxy=~"limited|banned"}[5m])) > 0.1
          > 0.05 * sum(rate(haproxy_frontend_http_responses_total{job="haproxy", proxy="users"}[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Limits refuse {{ $value | humanize }} requests a second, which is more than 5 % of all.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#limitsrefusemany
      - alert: HaproxyConnectionsFull
        expr: proxy:haproxy_connections_used:ratio > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            HAProxy on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the connections that it
            allows{{ with $labels.proxy }} for {{ . }}{{ end }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/edge.md#haproxyconnectionsfull
      - alert: ProbeFails
        expr: probe_success == 0
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: >-
            A test request from {{ $labels.instance }} to {{ $labels.url }} fails, so users may get no answer
            (probe_success is {{ $value }}).
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/edge.md#probefails
      # Each edge host checks itself every ten minutes, so this takes two failed checks.
      - alert: PublicCertificateMissing
        expr: host_certificate_public_refused_names > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} has no valid public certificate for {{ $value }} of the site's names, so browsers
            warn its users.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge?var-host={{ $labels.instance }}"
          runbook: docs/runbooks/certificates.md#publiccertificatemissing
      # The certificate that users see, which may come from another authority, and all certificates of the platform.
      - alert: CertificateEndsSoon
        expr: >-
          min by (url) (probe_ssl_earliest_cert_expiry) - time() < 14 * 86400
          or min by (instance, zone, certificate)
          ({__name__=~"host_certificate_(served_|public_)?not_after_timestamp_seconds"})
          - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ with $labels.url }}The certificate that users see at {{ . }}{{ else }}{{ $labels.instance }}: the
            certificate {{ $labels.certificate }}{{ end }} expires in {{ $value | humanizeDuration }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/certificates.md#certificateendssoon

      - alert: CertificateEndsInDays
        expr: >-
          min by (url) (probe_ssl_earliest_cert_expiry) - time() < 5 * 86400
          or min by (instance, zone, certificate)
          ({__name__=~"host_certificate_(served_|public_)?not_after_timestamp_seconds"})
          - time() < 5 * 86400
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ with $labels.url }}The certificate that users see at {{ . }}{{ else }}{{ $labels.instance }}: the
            certificate {{ $labels.certificate }}{{ end }} expires in {{ $value | humanizeDuration }}.
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/certificates.md#certificateendsindays
