"""Valkey: slots without a primary, the roles of the instances, load and memory."""

from grafana_foundation_sdk.models.dashboard import Dashboard, Panel

from dashboards import look
from dashboards.frame import Row, Variable, hosts, sheet, zones
from dashboards.look import Query

FIGURES = 'up{job="valkey"}'
HERE = 'cluster=~"$cluster", zone=~"$zone", instance=~"$host"'
NAME = "{{cluster}} {{instance}}:{{port}}"


def dashboard() -> Dashboard:
    """Return the dashboard."""
    return sheet(
        "valkey",
        "Both clusters, and the Valkeys of services. Only caches remove keys to make room: those that are used least.",
        [
            Row("Health", [slots(), up(), primaries()]),
            Row("Load", [commands(), latency(), hits(), processor(), clients(), network()]),
            Row("Memory and keys", [memory(), keys(), gone(), refused(), replicas()]),
        ],
        [zones(FIGURES), hosts(FIGURES), Variable("cluster", "Cluster", 'label_values(up{job="valkey"}, cluster)')],
        ["hosts", "logs"],
    )


def slots() -> Panel:
    return look.bars(
        "Slots with a primary",
        "Share of the 16384 slots of each cluster, as seen by the instance that sees the fewest.",
        Query('min by (cluster) (redis_cluster_slots_ok{cluster=~"$cluster"}) / 16384', "{{cluster}}"),
        unit=look.RATIO,
        limits=look.ONE_IS_GOOD,
    )


def up() -> Panel:
    return look.states(
        "Answering",
        "Whether each instance answers its exporter.",
        Query(f"max by (cluster, instance, port) (redis_up{{{HERE}}})", NAME),
        words=look.YES_NO,
        width=8,
    )


def primaries() -> Panel:
    return look.rows(
        "Roles",
        "Two primaries of the same cluster should not be on one host.",
        Query(f"max by (cluster, instance, port, role) (redis_instance_info{{{HERE}}})"),
        columns={"cluster": "Cluster", "instance": "Host", "port": "Port", "role": "Role"},
        width=8,
    )


def commands() -> Panel:
    return look.lines(
        "Commands",
        "By cluster and host.",
        Query(
            f"sum by (cluster, instance) (rate(redis_commands_processed_total{{{HERE}}}[$__rate_interval]))",
            "{{cluster}} {{instance}}",
        ),
        unit=look.RATE,
    )


def latency() -> Panel:
    return look.lines(
        "Slowest commands",
        "99th percentile of the slowest five, as measured by the instances.",
        Query(
            f'topk(5, max by (cluster, cmd) (redis_latency_percentiles_usec{{{HERE}, quantile="99"}}))',
            "{{cluster}} {{cmd}}",
        ),
        unit=look.MICROSECONDS,
    )


def hits() -> Panel:
    return look.lines(
        "Key lookups",
        "Keys that were found, and keys that were missing.",
        Query(f"sum by (cluster) (rate(redis_keyspace_hits_total{{{HERE}}}[$__rate_interval]))", "{{cluster}} found"),
        Query(
            f"sum by (cluster) (rate(redis_keyspace_misses_total{{{HERE}}}[$__rate_interval]))", "{{cluster}} missing"
        ),
        unit=look.RATE,
    )


def processor() -> Panel:
    return look.lines(
        "CPU usage",
        "CPU cores in use. An instance uses at most one.",
        Query(
            f"rate(redis_cpu_user_seconds_total{{{HERE}}}[$__rate_interval]) "
            f"+ rate(redis_cpu_sys_seconds_total{{{HERE}}}[$__rate_interval])",
            NAME,
        ),
        unit=look.COUNT,
        limits=look.CAPACITY,
    )


def clients() -> Panel:
    return look.lines(
        "Connections",
        "By cluster and host.",
        Query(f"sum by (cluster, instance) (redis_connected_clients{{{HERE}}})", "{{cluster}} {{instance}}"),
        unit=look.COUNT,
    )


def network() -> Panel:
    return look.lines(
        "Traffic",
        "Bytes received (in) and sent (out), by cluster.",
        Query(f"sum by (cluster) (rate(redis_net_input_bytes_total{{{HERE}}}[$__rate_interval]))", "{{cluster}} in"),
        Query(f"sum by (cluster) (rate(redis_net_output_bytes_total{{{HERE}}}[$__rate_interval]))", "{{cluster}} out"),
        unit=look.BYTES_RATE,
    )


def memory() -> Panel:
    return look.bars(
        "Memory in use",
        "Share of the limit. The cluster `sessions` must not become full. The cluster `cache` may.",
        Query(f"redis_memory_used_bytes{{{HERE}}} / redis_memory_max_bytes{{{HERE}}}", NAME),
        unit=look.RATIO,
    )


def keys() -> Panel:
    return look.lines(
        "Keys",
        "On primaries and replicas, by cluster and host.",
        Query(f"sum by (cluster, instance) (redis_db_keys{{{HERE}}})", "{{cluster}} {{instance}}"),
        unit=look.COUNT,
    )


def gone() -> Panel:
    return look.lines(
        "Removed keys",
        "Evicted to make room, or expired.",
        Query(f"sum by (cluster) (rate(redis_evicted_keys_total{{{HERE}}}[$__rate_interval]))", "{{cluster}} evicted"),
        Query(f"sum by (cluster) (rate(redis_expired_keys_total{{{HERE}}}[$__rate_interval]))", "{{cluster}} expired"),
        unit=look.RATE,
    )


def refused() -> Panel:
    return look.lines(
        "Rejected connections",
        "The instance had too many.",
        Query(f"sum by (cluster) (rate(redis_rejected_connections_total{{{HERE}}}[$__rate_interval]))", "{{cluster}}"),
        unit=look.RATE,
        width=12,
    )


def replicas() -> Panel:
    return look.lines(
        "Connected replicas",
        "Each primary of a cluster should have one.",
        Query('sum by (cluster) (redis_connected_slaves{cluster=~"$cluster"})', "{{cluster}}"),
        unit=look.COUNT,
        width=12,
    )
