---
# Only the preflight reads this file. All roles depend on this one, so Ansible would load and copy a file named
# argument_specs.yml once for each of them, which takes a third of the time that it needs to load site.yml.
# The defaults are only in defaults/main.yml.
argument_specs:
  shared:
    short_description: Addresses, endpoints and the access matrix that roles share
    options:
      topology_addresses:
        description: Address at which the other hosts reach each host, from the inventory.
        type: dict
      topology_zones:
        description: Zone of each host, from the inventory.
        type: dict
      topology_ssh_ports:
        description: SSH port of each host, from C(ansible_port).
        type: dict
      topology_domain:
        description: Domain of the internal host names.
        type: str
      topology_prometheus_name:
        description: Name in the certificates of all Prometheus servers. Exporters accept no other.
        type: str
      topology_grafana_name:
        description: Name in the certificates of all Grafana servers. Only Prometheus accepts it.
        type: str
      topology_autoscaler_name:
        description: Name in the certificates of all autoscalers. Prometheus accepts it, exporters do not.
        type: str
      topology_exporter_web_file:
        description: File with the TLS configuration of all exporters. The role node_exporter writes it on every host.
        type: str
      topology_vip:
        description: >-
          Virtual IP (VIP) of the edge hosts, a free address of the edge network, or a floating address of the provider
          (C(keepalived_claim)). Leave it empty if users reach the edge hosts by DNS, and set C(topology_url).
        type: str
      topology_dns_zone:
        description: >-
          Domain for which the edge hosts are the name servers. They answer with the healthy ones among them
          (docs/reference/other-setups.md#dns-from-the-edge-hosts).
        type: str
      topology_dns_seconds:
        description: How long clients may remember these answers (TTL), in seconds.
        type: int
      topology_bgp_address:
        description: >-
          Address of the site that all edge hosts announce to routers with BGP (docs/reference/other-setups.md#bgp).
        type: str
      topology_elastic_ip:
        description: >-
          On AWS, the name of the Elastic IP that users connect to. It points to the edge host that has C(topology_vip).
        type: str
      topology_url:
        description: Address that users open, such as C(https://shop.example.com).
        type: str
      topology_issuer:
        description: Issuer of the access tokens that services accept. Its path is that of Keycloak's realm.
        type: str
      topology_operators_url:
        description: >-
          Address of Grafana and the log search, for which no service gets requests. By default, it is port 7443 of the
          site. It can have another name, such as C(https://ops.example.com).
        type: str
      topology_operators_port:
        description: The port that the edge opens for C(topology_operators_url), or 0 if that has a name of its own.
        type: int
      topology_state_dir:
        description: Folder on the controller with the CA and the secrets of this environment. Back it up.
        type: str
      topology_pki_dir:
        description: Folder on every host for its keys and the certificates of the internal CA.
        type: str
      topology_ca_file:
        description: File on every host with the certificate of the internal CA.
        type: str
      topology_certificate_days:
        description: How long a certificate is valid, in days.
        type: float
      topology_certificate_renew_days:
        description: A host changes to its next certificate this many days before the present one expires.
        type: float
      topology_certificate_ahead_days:
        description: >-
          For how many days a host gets certificates in advance, at most 200 for each service. After that, it needs
          C(freehold converge). With 0, only C(freehold converge) renews certificates.
        type: float
      topology_architecture:
        description: >-
          The CPU of the host, as C(uname -m) reports it. The controller downloads programs for it. C(freehold init)
          sets it.
        type: str
      topology_download_architecture:
        description: What the names of downloads call that CPU, for roles to read.
        type: str
      topology_tiers:
        description: Tiers of hosts. Each is a group of the inventory.
        type: list
        elements: str
      topology_tier_networks:
        description: >-
          Networks of each tier, by default only the addresses of its hosts. The firewalls allow these, so that a new
          host inside them needs no change on the others.
        type: dict
      topology_own_addresses:
        description: The addresses of each tier's hosts, and the virtual IP for the edge. Do not set it yourself.
        type: dict
      topology_is_public:
        description: Whether the internet reaches the site. By default it does, unless the virtual IP is private.
        type: bool
      topology_ipv6:
        description: Whether the edge also serves users at the IPv6 addresses of its hosts. A public site does.
        type: bool
      topology_ssh_from_anywhere:
        description: >-
          Whether SSH keys can log in from every address, with a limit on new connections. By default they can, unless
          the inventory has C(topology_controller_networks).
        type: bool
      topology_controller_networks:
        description: >-
          Fixed networks from which Ansible connects. They are never banned, and by default no others reach SSH.
        type: list
        elements: str
      topology_trusted_proxies:
        description: >-
          Networks of load balancers or a CDN in front of the edge. Only from them, the header C(X-Forwarded-For) gives
          the client's address.
        type: list
        elements: str
      topology_operators:
        description: >-
          People with accounts of their own on the hosts, the dashboards and the log search. Each has C(name), C(role),
          and C(email) or C(ssh_keys) (docs/operate/people.md).
        type: raw
      topology_people:
        description: The entries of C(topology_operators) with all keys, for roles to read.
        type: list
        elements: dict
      topology_deploy_keys:
        description: >-
          Keys with which CI jobs release one application. C(freehold deploy-keys) writes them. Each has C(name),
          C(public_key), C(project) or C(services), and optionally C(max_gb) (docs/deploy/releases.md#release-from-ci).
        type: raw
      topology_deploy_rights:
        description: What each of C(topology_deploy_keys) may release, by its name, for roles to read.
        type: dict
      topology_deploy_networks:
        description: >-
          Networks from which CI jobs connect. They reach SSH, where only deploy keys can log in from them.
        type: list
        elements: str
      topology_jump_hosts:
        description: >-
          Hosts of the inventory through which Ansible reaches this host. The default finds those in the host's SSH
          arguments (ProxyJump or ProxyCommand). If your own SSH configuration names others, set them here. The firewall
          accepts SSH connections from them.
        type: list
        elements: str
      topology_ports:
        description: >-
          All ports of the platform, by name. The firewall follows them (docs/reference/inventory.md shows how to change
          one).
        type: dict
      topology_components:
        description: The groups, units and lists of ports of the platform's components, for roles to read.
        type: dict
      topology_host_proxy_metrics:
        description: >-
          Port on which the host proxy of each host serves its own metrics and those of programs behind it. On edge
          hosts, the load balancer has the first port.
        type: dict
      topology_edge_sockets:
        description: HAProxy's root folder on the edge hosts, with the sockets of the WAF and the cache.
        type: str
      topology_memory_parts:
        description: >-
          Number of the tiers C(app), C(data) and C(ops) that share this host. The stores and Prometheus divide their
          memory by it.
        type: int
      topology_certificate_ports:
        description: >-
          Ports on which a host presents each certificate of the internal CA, by the name of the certificate. With
          C(postgres:PORT), TLS starts after a request in PostgreSQL's protocol. An alert checks all of these ports.
          C(freehold converge) reloads services that still present an older certificate than the one in their file.
        type: dict
      topology_access:
        description: The access matrix, from which the firewall of every host is generated. Everything else is denied.
        type: list
        elements: dict
        options:
          from:
            description: Sources, which are tiers, C(controller) or C(any).
            type: list
            elements: str
            required: true
          to:
            description: Inventory group whose hosts open the ports.
            type: str
            required: true
          ports:
            description: Ports, or ranges such as 35672-35682. Empty for C(vrrp).
            type: list
            elements: str
            required: true
          protocol:
            description: Protocol of the connections.
            type: str
            choices:
              - tcp
              - udp
              - vrrp
            default: tcp
          why:
            description: Reason for the access. It becomes the comment of the firewall rule.
            type: str
            required: true
      topology_platform_access:
        description: The rows of C(topology_access) that the platform needs, to which an inventory can add its own.
        type: list
        elements: dict
      topology_optional_access:
        description: More rows for C(topology_access). One with C(with) applies only if that variable is set.
        type: list
        elements: dict
      topology_published:
        description: >-
          Stores that outside clients reach through the edge: C(postgres), C(postgres_read) and C(rabbitmq), each with
          C(port) and C(allow) (docs/deploy/domains.md#tcp-ports).
        type: dict
      topology_calls:
        description: >-
          Whether the firewalls let app hosts send each other calls of services. By default they do while a service has
          C(calls).
        type: bool
      topology_tcp:
        description: The published stores and the services of the kind C(tcp), for roles to read.
        type: dict
      topology_all_access:
        description: All rows of the access matrix that apply, for roles to read.
        type: list
        elements: dict
      topology_endpoints:
        description: Targets that containers can connect to, by their names for C(egress) in C(services).
        type: dict
      topology_resolvers:
        description: >-
          Name servers for containers, by default those of the host. If that is one on loopback, set the name servers
          behind it.
        type: list
        elements: str
      topology_host_services:
        description: >-
          Services that roles run directly on hosts, on loopback. The host proxy forwards requests from the edge to
          them, as it does to replicas of services.
        type: list
        elements: dict
        options:
          name:
            description: Name with which the edge requests it.
            type: str
            required: true
          hosts:
            description: Inventory group whose hosts run it.
            type: str
            required: true
          port:
            description: Its port on loopback.
            type: int
            required: true
          health:
            description: Path that answers 200 while it can take requests.
            type: str
            required: true
          health_port:
            description: Port of that path.
            type: int
            required: true
          metrics:
            description: Path of its metrics for Prometheus, on the same port. Leave it out if it has none.
            type: str
          sticky:
            description: >-
              Whether the edge sends a client to the same host each time, as long as that host can take requests.
            type: bool
            default: false
          routes:
            description: Requests that the edge sends to it, as in C(services). All others get a 404.
            type: list
            elements: dict
            required: true
      topology_grafana_hosts:
        description: Hosts that run Grafana. None, if no source provided it.
        type: list
        elements: str
      topology_jaeger_hosts:
        description: Hosts that store traces. None, if no source provided Jaeger.
        type: list
        elements: str
      topology_buckets:
        description: >-
          Buckets with the S3 API (docs/deploy/files.md#buckets).
        type: list
        elements: dict
        options:
          name:
            description: Name of the bucket.
            type: str
            required: true
          quota_mb:
            description: Maximum size in MiB, instead of C(swift_default_quota_mb). With 0, it has none.
            type: int
          public:
            description: Whether everybody can read its objects, at C(/files/NAME/KEY).
            type: bool
            default: false
      topology_cached_buckets:
        description: "Public buckets whose objects the edge caches, each with a time in seconds: C({pictures: 300})."
        type: dict
      topology_all_buckets:
        description: The entries of C(topology_buckets) and the buckets that services need, for roles to read.
        type: list
        elements: dict
      topology_bucket_keys:
        description: >-
          Secret key of each bucket. Its access key is C(NAME:freehold).
        type: dict
      topology_storage_hosts:
        description: >-
          Hosts that store the buckets: those of PostgreSQL without its read replicas. None, if C(swift_secret) is not
          set or C(topology_ports) lacks the ports.
        type: list
        elements: str
      topology_postgres_version:
        description: >-
          Major version of PostgreSQL. After a change, run C(freehold upgrade-postgres). Debian 13 has only 17; others
          need C(base_apt_sources).
        type: int
      topology_backup_hosts:
        description: >-
          Hosts that can back up PostgreSQL. None, if there are no buckets or C(backup_passphrase) is not set.
        type: list
        elements: str
      topology_traces_ratio:
        description: Share of requests that are traced, from 0 to 1. The edge chooses them. Errors are always traced.
        type: float
      topology_logs_hosts:
        description: Hosts that store the logs of all hosts. None, if no source provided VictoriaLogs.
        type: list
        elements: str
      topology_log_search_hosts:
        description: >-
          Hosts where operators search logs in a browser. None, if no source provided oauth2-proxy or its secrets are
          not set.
        type: list
        elements: str
      topology_stores:
        description: >-
          Stores for traces and logs. They listen on loopback, and the host proxy accepts requests for them from other
          hosts by their certificate.
        type: list
        elements: dict
        options:
          name:
            description: Name of the store, also the path of its metrics at the host proxy.
            type: str
            required: true
          hosts:
            description: Hosts that run it.
            type: list
            elements: str
            required: true
          port:
            description: Its port on loopback. The host proxy uses the same port on the host's address.
            type: int
            required: true
          health:
            description: Path that answers 200 while it can take requests.
            type: str
            required: true
          health_port:
            description: Port of that path.
            type: int
            required: true
          metrics_port:
            description: Port of its metrics, at C(/metrics).
            type: int
            required: true
          takes:
            description: Requests that the host proxy accepts. All others get a 404.
            type: list
            elements: dict
            required: true
            options:
              method:
                description: HTTP method.
                type: str
                required: true
              path:
                description: Prefix of the path.
                type: str
                required: true
              units:
                description: Organizational units (OU) of the accepted certificates. Requests with others get a 403.
                type: list
                elements: str
                required: true
      topology_service_network_prefix:
        description: >-
          First two numbers of the services' own networks on each host. The third is the number of the service.
        type: str
      topology_service_bridge_prefix:
        description: First part of the names of the services' network bridges. The number of the service follows.
        type: str
      topology_rotation:
        description: >-
          Step of C(freehold secrets rotate), with the old and new secrets. The command keeps it in the vault until it
          is done. Do not set it yourself.
        type: dict
      topology_service_images:
        description: >-
          First image of each service, REPOSITORY@sha256:DIGEST, by the name of the repository. In the lab, they were
          just built.
        type: dict
      topology_application:
        description: What an application adds to the lists of the roles. The default is the sample shop.
        type: dict
      topology_compose_services:
        description: >-
          Further entries like those of C(services), by project. C(freehold deploy) writes them from Compose files.
        type: dict
      topology_compose_key:
        description: >-
          Encrypts the values in C(topology_compose_services). C(freehold deploy) adds it to a vault that lacks it.
        type: str
        no_log: true
      topology_compose_keys_previous:
        description: Earlier values of C(topology_compose_key), which only decrypt.
        type: list
        elements: str
      topology_compose_projects:
        description: The entries of C(topology_compose_services), decrypted.
        type: dict
      topology_entries:
        description: The entries of C(services) and of Compose projects as they are written, each with a number.
        type: list
        elements: dict
      topology_services:
        description: The entries of C(services) with all keys, for roles to read.
        type: list
        elements: dict
      external:
        description: >-
          Servers outside the platform that services use, such as a mail relay, RDS or S3, by a name of your choice
          (docs/reference/services.md#external-servers).
        type: raw
      topology_needs:
        description: The databases, queues, buckets and clients that services need, for roles to read.
        type: dict
      topology_runs_without:
        description: >-
          What you knowingly go without on real servers: C(offsite) storage for backups, and C(alerts) that reach
          somebody. C(freehold up) demands each one that is not listed.
        type: list
        elements: str
      topology_default_quotas:
        description: The defaults of the quotas, by their variable. They follow the smallest disk of the data hosts.
        type: dict
      topology_own_valkeys:
        description: The Valkeys that services have for themselves, with their ports, for roles to read.
        type: list
        elements: dict
      topology_unused_stores:
        description: Stores that have hosts, but no use in the inventory. Set it to C([]) to start them anyway.
        type: list
        elements: dict
      topology_idle_stores:
        description: >-
          Stores that are not started, because nothing has used them yet. The playbooks compute it. Do not set it.
        type: list
        elements: str
      topology_valkey_hosts:
        description: >-
          Hosts that each have a copy of these Valkeys. The default is the group C(valkey) without the tier C(shard).
        type: list
        elements: str
      topology_host_scaling:
        description: >-
          Autoscaling policy for the number of app hosts. C(freehold autoscale) adds and removes the hosts.
          If empty, the number changes only with C(-e app_hosts=NUMBER) of ansible/scale.yml.
        type: dict
        options: &host_policy
          min:
            description: >-
              Minimum number of app hosts, at least those in the inventory, or of read replicas, without the data hosts.
              A policy must have C(min), C(max) and C(metrics).
            type: int
          max:
            description: Maximum number of app hosts, or of read replicas, which is at most 3.
            type: int
          metrics:
            description: >-
              Metrics that the number follows. If there are several, the one that needs the most hosts decides.
            type: list
            elements: dict
            options:
              name:
                description: >-
                  C(cpu), the mean share of its cores that a host uses, or a name of your own with a C(query). App hosts
                  also have C(replicas), the mean number of replicas on a host, of services with C(scaling). Read
                  replicas also have C(queries), the queries a second that standbys and read replicas answer, divided by
                  the number of all PostgreSQL hosts.
                type: str
                required: true
              target:
                description: >-
                  Value to keep. For C(replicas), how many fit on a host. The number of hosts becomes the current number
                  times value / target, rounded up. For read replicas, the data hosts count too.
                type: float
                required: true
              query:
                description: PromQL query that returns one value without labels.
                type: str
                default: ''
          up:
            description: How fast hosts are added.
            type: dict
            options: &host_behaviour
              window_seconds:
                description: >-
                  How long more (C(up)) or fewer (C(down)) hosts must be needed without a break, in seconds. By default
                  0 for C(up) and 600 for C(down).
                type: int
              step:
                description: Maximum number of hosts that are added or removed at once, by default 1.
                type: int
              pause_seconds:
                description: Time until the next change, in seconds. By default 120 for C(up) and 300 for C(down).
                type: int
          down:
            description: How fast hosts are removed.
            type: dict
            options: *host_behaviour
      topology_replica_scaling:
        description: >-
          Autoscaling policy for the number of read replicas of PostgreSQL. C(freehold autoscale) adds and
          removes them. This works only in the lab. If empty, the number changes only with C(-e
          postgres_replicas=NUMBER) of ansible/scale.yml.
        type: dict
        options: *host_policy
      topology_host_policies:
        description: >-
          The policies of C(topology_host_scaling) and C(topology_replica_scaling) with all keys, for roles to read. The
          numbers in that for PostgreSQL include the data hosts.
        type: list
        elements: dict
      services:
        description: The services that the platform runs. docs/reference/services.md describes their keys.
        type: list
        elements: dict
