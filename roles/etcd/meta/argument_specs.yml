---
argument_specs:
  main:
    short_description: >-
      etcd, the consensus store for PostgreSQL's failover, deployed images and scaling
    options:
      etcd_cluster_name:
        description: >-
          Name that separates clusters formed from the same addresses. It is only used when the cluster is first formed.
        type: str
        default: freehold
      etcd_heartbeat_ms:
        description: Time between two heartbeats of the leader, in milliseconds.
        type: int
        default: 100
      etcd_election_ms:
        description: >-
          Time without a heartbeat after which the other members elect a new leader, in milliseconds. Set about ten
          heartbeats.
        type: int
        default: 1000
      etcd_compaction_retention:
        description: How long old revisions of keys are kept, as a duration.
        type: str
        default: 1h
      etcd_quota_mb:
        description: Maximum size of the store in MiB. When it is full, etcd accepts no more writes.
        type: int
        default: 512
      etcd_snapshot_count:
        description: >-
          Number of committed writes after which etcd saves a snapshot and shortens its log. A smaller number needs less
          memory.
        type: int
        default: 10000
      etcd_form_seconds:
        description: Maximum time for a member to form or join the cluster, in seconds.
        type: int
        default: 90
      etcd_yield_seconds:
        description: >-
          Seconds between two checks whether this host has both etcd's leader and PostgreSQL's primary. If so, it hands
          etcd's leadership to another member.
        type: int
        default: 20
      etcd_users:
        description: Users besides root. Each can only access keys that begin with its prefix.
        type: list
        elements: dict
        default:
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
        options:
          name:
            description: Name of the user and of its role.
            type: str
            required: true
          prefix:
            description: Prefix of its keys.
            type: str
            required: true
          access:
            description: Whether it can only read its keys, or also write them.
            type: str
            choices: [read, readwrite]
            default: readwrite
          password:
            description: Its password.
            type: str
            required: true
            no_log: true
      etcd_root_password:
        description: Password of the user C(root), who has full access.
        type: str
        default: ""
        no_log: true
      etcd_autoscaler_password:
        description: >-
          Password of the user C(autoscaler), which records how many replicas services have, and of C(images), which
          reads the images that the registries must keep.
        type: str
        default: ""
        no_log: true
      etcd_deploy_password:
        description: Password of the user C(deploy), which records the image that each service runs.
        type: str
        default: ""
        no_log: true
      etcd_replicas_password:
        description: Password of the user C(replicas), with which hosts read how many replicas services have.
        type: str
        default: ""
        no_log: true
      patroni_etcd_password:
        description: Password of the user C(patroni).
        type: str
        default: ""
        no_log: true
