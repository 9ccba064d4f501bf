"""The components of the platform: their inventory groups, ports and units, and who may connect to them.

The firewall, preflight, updates and `freehold status` derive their lists from this file.
"""

from collections.abc import Mapping
from enum import IntEnum
from typing import Any, NamedTuple

Ports = Mapping[str, int]
Row = dict[str, Any]


class Stop(IntEnum):
    """When an update stops a unit. A unit stops before those that it uses."""

    NEVER = 0
    FIRST = 1
    SERVICES = 2
    STORES = 3
    LAST = 4


class Unit(NamedTuple):
    """A systemd unit, or a pattern. Only units that an update stops may use the platform's ports."""

    name: str
    stop: Stop
    package: str = ""  # `status` shows this Debian package's version where the unit is enabled
    is_shown: bool = True  # otherwise `status` shows the unit only after it has failed


class Component(NamedTuple):
    """What a role installs on the hosts of some groups."""

    groups: tuple[str, ...]
    ports: Ports
    units: tuple[Unit, ...]
    is_optional: bool = False  # an inventory can leave its groups out
    is_download: bool = False  # its program is downloaded for the architecture of its hosts


# By the name of the role.
COMPONENTS = {
    "base": Component(("all",), {"ssh": 22}, ()),
    "node_exporter": Component(
        ("all",),
        {"node_exporter": 9100},
        (
            Unit("prometheus-node-exporter.service", Stop.LAST, "prometheus-node-exporter"),
            Unit("prometheus*.service", Stop.LAST, is_shown=False),  # the exporters of all other components
            Unit("host-figures.service", Stop.LAST, is_shown=False),
        ),
    ),
    "syslog_ng": Component(("all",), {}, (Unit("syslog-ng.service", Stop.LAST, "syslog-ng-core"),)),
    "haproxy": Component(
        ("edge",),
        {
            "http": 80,
            "https": 443,
            "operators": 7443,
            "haproxy_metrics": 8405,
            "haproxy_peers": 8407,
            "public_certificate": 8408,
            "canary": 8409,
        },
        (
            Unit("haproxy.service", Stop.SERVICES, "haproxy"),
            Unit("public-certificate.service", Stop.SERVICES),
            Unit("edge-canary.socket", Stop.SERVICES, is_shown=False),
        ),
    ),
    "keepalived": Component(
        ("edge",),
        {},
        (
            Unit("keepalived.service", Stop.FIRST, "keepalived"),
            Unit("edge-majority.service", Stop.SERVICES),
            Unit("haproxy-answers.service", Stop.SERVICES, is_shown=False),
        ),
    ),
    "waf": Component(("edge",), {}, (Unit("waf.service", Stop.LAST),)),
    "edge_cache": Component(("edge",), {}, (Unit("edge-cache.service", Stop.LAST),)),
    "edge_dns": Component(("edge",), {}, (Unit("edge-dns.service", Stop.SERVICES),)),
    "edge_bgp": Component(("edge",), {}, (Unit("edge-bgp.service", Stop.FIRST),)),
    "host_proxy": Component(
        ("app", "identity", "registry", "jaeger", "logs", "grafana", "autoscaler"),
        {
            "host_proxy": 8443,
            "host_proxy_tcp": 8444,
            "host_proxy_calls": 8445,
            "host_proxy_metrics": 8406,
            # For the programs on its own host.
            "postgres_read_write": 15432,
            "postgres_read_only": 15433,
            "identity": 15480,
            "grafana_sources": 15428,
            "amqps_out": 15471,
            "encryption_out": 15482,
            "storage_out": 15490,
            "traces_out": 15418,
            "valkey_out": 15479,
            "calls_out": 15400,
        },
        (Unit("host-proxy.service", Stop.LAST, "haproxy"),),
    ),
    "podman": Component(("app",), {}, (Unit("freehold-prune-images.timer", Stop.NEVER, "podman"),)),
    "service": Component(
        ("app",),
        {"replicas": 9108, "replica_checks": 9107},
        (
            Unit("freehold-replicas.service", Stop.FIRST),
            Unit("freehold-releases.service", Stop.FIRST),
            Unit("freehold-singletons.service", Stop.FIRST),
            Unit("svc-*@*.service", Stop.SERVICES, is_shown=False),
        ),
    ),
    "etcd": Component(
        ("etcd",), {"etcd_client": 2379, "etcd_peer": 2380}, (Unit("etcd.service", Stop.LAST, "etcd-server"),)
    ),
    "patroni": Component(
        ("postgres",),
        {"postgres": 5432, "patroni": 8008, "postgres_exporter": 9187},
        (Unit("patroni.service", Stop.STORES, "patroni"), Unit("database-quota.service", Stop.LAST)),
    ),
    "pgbouncer": Component(
        ("postgres",),
        {"pgbouncer": 6432, "pgbouncer_exporter": 9127},
        (
            Unit("pgbouncer.service", Stop.LAST, "pgbouncer"),
            Unit("pgbouncer-answers.service", Stop.STORES, is_shown=False),
        ),
    ),
    "swift": Component(
        ("postgres",),
        {"storage": 9443, "storage_peer": 6200},
        (Unit("swift.service", Stop.LAST, "python3-swift"), Unit("swift-gateway.service", Stop.LAST)),
    ),
    "registry": Component(
        ("registry",),
        {"registry": 5443},
        (
            Unit("docker-registry.service", Stop.STORES, "docker-registry"),
            Unit("freehold-images.service", Stop.NEVER, is_shown=False),
        ),
    ),
    "keycloak": Component(("identity",), {}, (Unit("keycloak.service", Stop.SERVICES),)),
    "openbao": Component(("identity",), {"openbao": 8200}, (Unit("openbao.service", Stop.SERVICES),)),
    "prometheus": Component(
        ("prometheus",),
        {"prometheus": 9090, "blackbox_exporter": 9115},
        (Unit("prometheus.service", Stop.LAST, "prometheus"),),
    ),
    "alertmanager": Component(
        ("alertmanager",),
        {"alertmanager": 9093, "alertmanager_cluster": 9094},
        (Unit("prometheus-alertmanager.service", Stop.LAST, "prometheus-alertmanager"),),
    ),
    "autoscaler": Component(
        ("autoscaler",), {"autoscaler": 9109}, (Unit("freehold-autoscaler.service", Stop.FIRST),), is_optional=True
    ),
    "grafana": Component(
        ("grafana",), {}, (Unit("grafana.service", Stop.SERVICES),), is_optional=True, is_download=True
    ),
    "jaeger": Component(
        ("jaeger",), {"traces": 4318}, (Unit("jaeger.service", Stop.LAST),), is_optional=True, is_download=True
    ),
    "victorialogs": Component(
        ("logs",),
        {"victorialogs": 9428},
        (Unit("victorialogs.service", Stop.LAST),),
        is_optional=True,
        is_download=True,
    ),
    "oauth2_proxy": Component(
        ("logs",), {}, (Unit("oauth2-proxy.service", Stop.SERVICES),), is_optional=True, is_download=True
    ),
    "rabbitmq": Component(
        ("rabbitmq",),
        {
            "amqps": 5671,
            "rabbitmq_management": 15671,
            "rabbitmq_prometheus": 15691,
            "rabbitmq_distribution": 25672,
            "epmd": 4369,
        },
        (
            Unit("rabbitmq-server.service", Stop.STORES, "rabbitmq-server"),
            Unit("epmd.socket", Stop.LAST, is_shown=False),
            Unit("epmd.service", Stop.LAST, is_shown=False),
        ),
        is_optional=True,
    ),
    "valkey": Component(
        ("valkey",),
        {
            "valkey_sessions": 7000,
            "valkey_cache": 7100,
            "valkey_exporter": 9121,
            "valkey_own": 17200,
            "valkey_sentinel": 17400,
        },
        (
            Unit("freehold-valkey.target", Stop.STORES, "valkey-server"),
            Unit("valkey-server@*.service", Stop.STORES),
            Unit("valkey-own@*.service", Stop.STORES),
        ),
        is_optional=True,
    ),
}
PORTS = {name: port for component in COMPONENTS.values() for name, port in component.ports.items()}
UNITS = [unit for component in COMPONENTS.values() for unit in component.units]
# No role sets these ports in its server, so the firewall must not follow a change.
FIXED_PORTS = ("ssh", "epmd", "rabbitmq_distribution")


def ports_in_use(given: Mapping[str, Any]) -> dict[str, int]:
    """Return all ports by name. `given` is `topology_ports`, which may be from a release that had fewer."""
    ports = dict(PORTS)
    for name in ports.keys() & given.keys() - FIXED_PORTS:
        if not str(given[name]).isdecimal():
            raise ValueError(f"topology_ports.{name} must be a number (it is {given[name]}).")
        ports[name] = int(given[name])
    return ports


def stop_order() -> list[list[str]]:
    """Return the units that an update stops, in stages."""
    return [[unit.name for unit in UNITS if unit.stop == stop] for stop in Stop if stop != Stop.NEVER]


def _row(sources: str, to: str, ports: list[int | str], why: str, **more: str) -> Row:
    return {"from": sources.split(), "to": to, "ports": ports, "why": why, **more}


def _valkey_instances(port: Ports) -> list[int]:
    """Return the ports of the two clusters. Each has two instances on a host."""
    return [port[name] + number for name in ("valkey_sessions", "valkey_cache") for number in (0, 1)]


def access(port: Ports, ansible_port: int) -> list[Row]:
    """Return the default of `topology_access`, in the order of the firewall's rules."""
    proxy, etcd, valkey = port["host_proxy"], port["etcd_client"], _valkey_instances(port)
    own, sentinels = (f"{port[name] + 1}-{port[name] + 200}" for name in ("valkey_own", "valkey_sentinel"))
    # The first range is for streams, the second for the command line.
    rabbitmq: list[int | str] = [
        *(port["epmd"], "6000-6100", port["rabbitmq_management"], port["rabbitmq_distribution"], "35672-35682")
    ]
    metrics = (port["haproxy_metrics"], port["host_proxy_metrics"], port["node_exporter"])
    exporters = (port["pgbouncer_exporter"], port["postgres_exporter"])
    alerts = (port["alertmanager"], port["alertmanager_cluster"])
    return [
        # If the provider's network translates `ansible_port`, the SSH server still listens on 22.
        _row("controller", "all", [*dict.fromkeys([port["ssh"], ansible_port])], "Ansible and operators"),
        _row("any", "edge", [port["http"], port["https"]], "users"),
        _row("edge", "edge", [], "keepalived", protocol="vrrp"),
        _row("edge", "app", [proxy], "requests to the services"),
        _row("edge app", "identity", [proxy], "login, the public keys of access tokens, encryption"),
        _row("edge", "grafana", [proxy], "dashboards"),
        _row("edge", "logs", [proxy], "log search"),
        _row("ops", "identity", [7800, 57800], "Keycloak's cluster"),
        _row("data", "etcd", [etcd, port["etcd_peer"]], "etcd's members and Patroni"),
        _row("app ops", "etcd", [etcd], "record of the images and replicas of services"),
        _row("replica", "etcd", [etcd], "Patroni of the read replicas"),
        _row("data replica", "postgres", [port["postgres"], port["patroni"]], "replication and Patroni"),
        _row("app ops", "postgres", [port["pgbouncer"], port["patroni"]], "host proxies and their health checks"),
        _row("data shard", "valkey", [*valkey, *(one + 10000 for one in valkey)], "replication and cluster bus"),
        _row("app", "valkey", [*valkey], "sessions and cache"),
        _row("app data shard", "valkey", [own], "Valkeys of single services"),
        _row("data shard", "valkey", [sentinels], "their Sentinels"),
        _row("data broker", "rabbitmq", rabbitmq, "RabbitMQ's cluster and its command line"),
        _row("app", "rabbitmq", [port["amqps"]], "publishers and workers"),
        _row("data", "postgres", [port["storage_peer"]], "copies of the buckets"),
        _row("edge app", "postgres", [port["storage"]], "buckets"),
        _row("app ops", "registry", [port["registry"]], "images"),
        _row("ops", "all", [*metrics], "metrics of hosts and HAProxy"),
        _row("ops", "rabbitmq", [port["rabbitmq_prometheus"]], "metrics of RabbitMQ"),
        _row("ops", "postgres", [*exporters], "metrics of PostgreSQL and PgBouncer"),
        _row("ops", "valkey", [port["valkey_exporter"]], "metrics of Valkey"),
        _row("ops", "prometheus", [port["prometheus"]], "metrics and queries of Prometheus"),
        _row("app", "jaeger", [port["traces"]], "traces of the services"),
        _row("edge app data ops replica shard broker", "logs", [port["victorialogs"]], "logs of all hosts"),
        _row("ops", "alertmanager", [*alerts], "alerts and Alertmanager's cluster"),
    ]


def optional_access(port: Ports) -> list[Row]:
    """Return the default of `topology_optional_access`. A row with `with` applies only if that variable is set."""
    # An inventory that replaces `topology_access` needs these too.
    always = [
        _row("edge", "edge", [port["haproxy_peers"]], "bans"),
        _row("edge", "edge", [port["public_certificate"]], "public certificate"),
        _row("app", "edge", [port["canary"]], "canary releases"),
        _row("app", "postgres", [port["postgres"]], "databases without a login"),
    ]
    rows = [
        ("topology_calls", _row("app", "app", [port["host_proxy"], port["host_proxy_calls"]], "calls of services")),
        ("topology_operators_port", _row("any", "edge", [port["operators"]], "dashboards and log search")),
        ("haproxy_http3", _row("any", "edge", [port["https"]], "HTTP/3", protocol="udp")),
        ("topology_dns_zone", _row("any", "edge", [53], "name server")),
        ("topology_dns_zone", _row("any", "edge", [53], "name server", protocol="udp")),
        ("topology_bgp_address", _row("any", "edge", [3784, 4784], "BFD", protocol="udp")),
    ]
    return always + [row | {"with": variable} for variable, row in rows]


def endpoints(port: Ports) -> dict[str, Row]:
    """Return the default of `topology_endpoints`: what containers can connect to, by its name for `egress`."""

    def gateway(*names: str) -> Row:
        return {"gateway": True, "ports": [port[name] for name in names]}

    return {
        "identity": gateway("identity"),
        "internet": {"internet": True, "ports": [443]},
        "names": {"resolvers": True, "ports": [53]},
        "postgres": gateway("postgres_read_write", "postgres_read_only"),
        "public": {"public": True, "ports": []},
        "rabbitmq": {"tiers": ["data", "broker"], "ports": [port["amqps"]]},
        "rabbitmq_proxy": gateway("amqps_out"),
        "storage": gateway("storage_out"),
        "traces": gateway("traces_out"),
        "valkey": {"tiers": ["data", "shard"], "ports": _valkey_instances(port)},
        "encryption": gateway("encryption_out"),
        "valkey_proxy": gateway("valkey_out"),
    }


def certificate_ports(port: Ports) -> dict[str, list[int | str]]:
    """Return the default of `topology_certificate_ports`: where a host presents each certificate."""
    return {
        "alertmanager": [port["alertmanager"], port["alertmanager_cluster"]],
        "etcd": [port["etcd_client"], port["etcd_peer"]],
        "haproxy": [port["haproxy_metrics"]],
        "host_proxy": [port["host_proxy_metrics"]],
        "node_exporter": [port[f"{name}_exporter"] for name in ("node", "valkey", "pgbouncer", "postgres")],
        "patroni": [port["patroni"], f"postgres:{port['postgres']}"],
        "pgbouncer": [f"postgres:{port['pgbouncer']}"],
        "prometheus": [port["prometheus"]],
        "rabbitmq": [port["amqps"], port["rabbitmq_management"], port["rabbitmq_prometheus"]],
        "swift": [port["storage"]],
        "valkey": [*_valkey_instances(port)],
    }
