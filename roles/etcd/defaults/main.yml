---
# Every variable here is public, documented and typed in meta/argument_specs.yml.
etcd_cluster_name: freehold
etcd_heartbeat_ms: 100
etcd_election_ms: 1000
etcd_compaction_retention: 1h
etcd_quota_mb: 512
etcd_snapshot_count: 10000
etcd_form_seconds: 90
etcd_yield_seconds: 20

etcd_users:
  - name: patroni
    prefix: /service/
    password: "{{ patroni_etcd_password }}"
  - name: deploy
    prefix: /freehold/
    password: "{{ etcd_deploy_password }}"
  - name: autoscaler
    prefix: /freehold/scaling/
    password: "{{ etcd_autoscaler_password }}"
  - name: images
    prefix: /freehold/services/
    access: read
    password: "{{ etcd_autoscaler_password }}"
  - name: replicas
    prefix: /freehold/scaling/
    access: read
    password: "{{ etcd_replicas_password }}"
  - name: schedules
    prefix: /freehold/schedules/
    password: "{{ etcd_replicas_password }}"
  - name: singletons
    prefix: /freehold/singletons/
    password: "{{ etcd_replicas_password }}"

etcd_root_password: ""
etcd_autoscaler_password: ""
etcd_deploy_password: ""
etcd_replicas_password: ""
patroni_etcd_password: ""
