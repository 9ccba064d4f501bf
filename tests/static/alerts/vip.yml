---
# Each alert fires when its condition is met, and stays quiet just below that.
rule_files: [../../../roles/prometheus/files/rules/vip.yml]
evaluation_interval: 15s
tests:
  - name: "VipUnheld: no edge host has it"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node", zone="a"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 1m
        alertname: VipUnheld
        exp_alerts:
          - exp_labels:
              held: "vip"
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#vipunheld"
              summary: "No edge host that answers has the virtual IP, so users reach nothing (value: 1)."
  - name: "VipUnheld: not yet"
    interval: 15s
    input_series:
      - series: 'node_network_address_info{instance="edge1", held="vip", address="192.0.2.30", device="eth0", job="node", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 1m
        alertname: VipUnheld
        exp_alerts: []
  - name: "VipHeldTwice: both edge hosts have it"
    interval: 15s
    input_series:
      - {series: 'up{instance="edge1", job="node"}', values: '1x100'}
      - series: 'node_network_address_info{instance="edge1", held="vip", address="192.0.2.30", device="eth0", job="node", zone="a"}'
        values: '1x100'
      - series: 'node_network_address_info{instance="edge2", held="vip", address="192.0.2.30", device="eth0", job="node", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 2m
        alertname: VipHeldTwice
        exp_alerts:
          - exp_labels:
              severity: "critical"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#vipheldtwice"
              summary: "2 hosts have the virtual IP at the same time."
  - name: "VipHeldTwice: it moved while this Prometheus was down"
    interval: 15s
    input_series:
      - {series: 'node_network_address_info{instance="edge1", held="vip", job="node"}', values: '1 1'}
      - {series: 'node_network_address_info{instance="edge2", held="vip", job="node"}', values: '_ _ _ 1x20'}
      - {series: 'up{instance="edge1", job="node"}', values: '1 1 _ 1x20'}
      - {series: 'up{instance="edge2", job="node"}', values: '1 1 _ 1x20'}
    alert_rule_test:
      - eval_time: 3m
        alertname: VipHeldTwice
        exp_alerts: []
  - name: "VipHeldTwice: not yet"
    interval: 15s
    input_series:
      - series: 'node_network_address_info{instance="edge2", held="vip", address="192.0.2.30", device="eth0", job="node", zone="a"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 2m
        alertname: VipHeldTwice
        exp_alerts: []
  - name: "VipFlaps: one host loses it and gets it back four times"
    interval: 15s
    input_series:
      - series: 'node_network_address_info{held="vip", instance="edge1", job="node", zone="a"}'
        values: '1 stale 1 stale 1 stale 1 stale 1x40'
      - series: 'up{instance="edge1", job="haproxy", zone="a"}'
        values: '1x100'
      - series: 'up{instance="edge2", job="haproxy", zone="b"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: VipFlaps
        exp_alerts:
          - exp_labels:
              severity: "warning"
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#vipflaps"
              summary: "Edge hosts got or lost the virtual IP 8 times within 15 minutes."
  - name: "VipFlaps: not yet"
    interval: 15s
    input_series:
      - series: 'node_network_address_info{held="vip", instance="edge1", job="node", zone="a"}'
        values: '1 1 1 stale 1x60'
      - series: 'up{instance="edge1", job="haproxy", zone="a"}'
        values: '1x100'
      - series: 'up{instance="edge2", job="haproxy", zone="b"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: VipFlaps
        exp_alerts: []
  - name: "ElasticIpStuck: one host gets no answer from AWS, the other misses two"
    interval: 1m
    input_series:
      - series: 'elastic_ip_movable{instance="edge1", job="node", zone="a"}'
        values: '0x30'
      - series: 'elastic_ip_movable{instance="edge2", job="node", zone="b"}'
        values: '1x14 0x9 1x9'
    alert_rule_test:
      - eval_time: 11m
        alertname: ElasticIpStuck
        exp_alerts: []
      - eval_time: 24m
        alertname: ElasticIpStuck
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "edge1", zone: "a"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#elasticipstuck"
              summary: "edge1: AWS does not let this host move the Elastic IP (value: 0)."
  - name: "FloatingIpStuck: one host is always refused, the other twice"
    interval: 1m
    input_series:
      - series: 'floating_ip_movable{instance="edge1", job="node", zone="a"}'
        values: '0x30'
      - series: 'floating_ip_movable{instance="edge2", job="node", zone="b"}'
        values: '1x14 0x9 1x9'
    alert_rule_test:
      - eval_time: 11m
        alertname: FloatingIpStuck
        exp_alerts: []
      - eval_time: 24m
        alertname: FloatingIpStuck
        exp_alerts:
          - exp_labels: {severity: "warning", instance: "edge1", zone: "a"}
            exp_annotations:
              dashboard: "/d/freehold-edge"
              runbook: "docs/runbooks/edge.md#floatingipstuck"
              summary: "edge1: this host cannot move the floating address (value: 0)."
