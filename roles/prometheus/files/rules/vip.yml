---
# Only with a virtual IP.
groups:
  - name: vip
    rules:
      - record: instance:vip_held:bool
        expr: >-
          max by (instance, zone) (node_network_address_info{held="vip"})
          or max by (instance, zone) (up{job="haproxy"} * 0)

      - alert: VipUnheld
        expr: absent(node_network_address_info{held="vip"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No edge host that answers has the virtual IP, so users reach nothing (value: {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#vipunheld
      # Only the last scrape counts. A series that ends while Prometheus is down stays visible for five minutes.
      - alert: VipHeldTwice
        expr: >-
          count(node_network_address_info{held="vip"}
            unless timestamp(node_network_address_info{held="vip"})
              < on (instance) group_left () max by (instance) (timestamp(up{job="node"}))) > 1
        for: 45s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} hosts have the virtual IP at the same time."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#vipheldtwice
      - alert: VipFlaps
        expr: sum(changes(instance:vip_held:bool[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Edge hosts got or lost the virtual IP {{ $value }} times within 15 minutes."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#vipflaps
      # Only on AWS. Each edge host asks every five minutes.
      - alert: ElasticIpStuck
        expr: max by (instance, zone) (elastic_ip_movable) == 0
        for: 12m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: AWS does not let this host move the Elastic IP (value: {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#elasticipstuck
      # Only with keepalived_claim. Hosts without the virtual IP ask every five minutes.
      - alert: FloatingIpStuck
        expr: max by (instance, zone) (floating_ip_movable) == 0
        for: 12m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: this host cannot move the floating address (value: {{ $value }})."
          dashboard: "{{ $externalLabels.grafana }}/d/freehold-edge"
          runbook: docs/runbooks/edge.md#floatingipstuck
