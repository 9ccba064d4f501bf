"""Capacity: usage of each limit, and when a disk or the memory will be full."""

from grafana_foundation_sdk.models.dashboard import Dashboard, Panel

from dashboards import frame, look
from dashboards.frame import Row, sheet, zones
from dashboards.look import Query

FIGURES = 'up{job="node"}'
HERE = 'zone=~"$zone", instance=~"$host"'


def dashboard() -> Dashboard:
    """Return the dashboard."""
    return sheet(
        "capacity",
        "Usage compared with each limit. Values from 80 % are red, and many also raise an alert. Zone and host apply "
        "to hosts and disks only.",
        [
            Row("Hosts", [processors(), memory(), memory_in_hours(), memory_in_days()]),
            Row("Requests", [cost()]),
            Row("Disks", [disks(), in_hours(), in_days(), growth()]),
            Row("Connections and queues", [edge(), database(), pooler(), queues()]),
            Row("Memory and other limits", [valkey(), rabbitmq(), etcd(), files(), haproxy()]),
        ],
        [zones(FIGURES), frame.hosts(FIGURES)],
        ["hosts", "edge", "postgresql", "valkey", "rabbitmq"],
    )


def processors() -> Panel:
    return look.bars(
        "CPU usage",
        "Share of the CPU cores that each host may use.",
        Query(f"instance:cpu_used:ratio{{{HERE}}}", "{{instance}}"),
        unit=look.RATIO,
        width=12,
        down="hosts",
    )


def memory() -> Panel:
    return look.bars(
        "Memory usage",
        "Share of the memory that each host may use, without what the kernel can free.",
        Query(f"instance:memory_used:ratio{{{HERE}}}", "{{instance}}"),
        unit=look.RATIO,
        width=12,
        down="hosts",
    )


def memory_in_hours() -> Panel:
    return look.lines(
        "Free memory in 4 hours",
        "Forecast from the last hour. Below zero, the memory will be full by then.",
        Query(f"instance:memory_avail_in_4h:bytes{{{HERE}}}", "{{instance}}"),
        unit=look.BYTES,
        limits=look.SPACE_LEFT,
        least=None,
        width=12,
    )


def memory_in_days() -> Panel:
    return look.lines(
        "Free memory in 3 days",
        "Forecast from the last day.",
        Query(f"instance:memory_avail_in_3d:bytes{{{HERE}}}", "{{instance}}"),
        unit=look.BYTES,
        limits=look.SPACE_LEFT,
        least=None,
        width=12,
    )


def cost() -> Panel:
    by_part = 'sum by (part) (label_replace(unit:cpu:rate2m, "part", "$1", "unit", "([^@.]+).*"))'
    requests = 'sum(rate(haproxy_frontend_http_responses_total{proxy="users"}[2m]))'
    return look.lines(
        "CPU time per request",
        "CPU time of the busiest parts on all hosts, divided by the requests at the edge. It includes what they use at "
        "rest, so it falls as the load rises.",
        Query(f"topk(12, {by_part}) / scalar(clamp_min({requests}, 1))", "{{part}}"),
        unit=look.SECONDS,
        width=24,
        stacked=True,
    )


def disks() -> Panel:
    return look.bars(
        "Disk usage",
        "Share in use.",
        Query(
            f"max by (instance, mountpoint) (instance:filesystem_used:ratio{{{HERE}}})",
            "{{instance}} {{mountpoint}}",
        ),
        unit=look.RATIO,
        width=6,
        down="hosts",
    )


def in_hours() -> Panel:
    return look.lines(
        "Free disk space in 4 hours",
        "Forecast from the last half hour. Below zero, the disk will be full by then.",
        Query(f"instance:filesystem_avail_in_4h:bytes{{{HERE}}}", "{{instance}} {{mountpoint}}"),
        unit=look.BYTES,
        limits=look.SPACE_LEFT,
        least=None,
        width=6,
    )


def in_days() -> Panel:
    return look.lines(
        "Free disk space in 3 days",
        "Forecast from the last 6 hours.",
        Query(f"instance:filesystem_avail_in_3d:bytes{{{HERE}}}", "{{instance}} {{mountpoint}}"),
        unit=look.BYTES,
        limits=look.SPACE_LEFT,
        least=None,
        width=6,
    )


def growth() -> Panel:
    return look.rows(
        "Fullest disks",
        "Share in use now.",
        Query(f"sort_desc(max by (instance, zone, mountpoint) (instance:filesystem_used:ratio{{{HERE}}}))"),
        columns={"instance": "Host", "zone": "Zone", "mountpoint": "Disk", "Value": "In use"},
        unit=look.RATIO,
        limits=look.CAPACITY,
        width=6,
    )


def edge() -> Panel:
    return look.lines(
        "HAProxy connections",
        "Share of the maximum at the fullest port, on edge hosts and in the host proxies.",
        Query("max by (instance) (proxy:haproxy_connections_used:ratio)", "{{instance}}"),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        width=6,
        down="edge",
    )


def database() -> Panel:
    return look.lines(
        "PostgreSQL connections",
        "Share of the `max_connections` of each server.",
        Query(
            "sum by (instance) (pg_stat_activity_count) / max by (instance) (pg_settings_max_connections)",
            "{{instance}}",
        ),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        width=6,
        down="postgresql",
    )


def pooler() -> Panel:
    return look.lines(
        "PgBouncer connections",
        "Share of the connections that each database may have.",
        Query(
            "max by (database, instance) "
            "(pgbouncer_databases_current_connections / (pgbouncer_databases_max_connections > 0))",
            "{{database}} {{instance}}",
        ),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        width=6,
        down="pgbouncer",
    )


def queues() -> Panel:
    return look.lines(
        "Waiting orders",
        "Messages in each intake queue. An alert fires above 10,000.",
        Query('queue:messages:max{queue=~"intake-[0-9]+"}', "{{queue}}"),
        unit=look.COUNT,
        limits=look.QUEUE,
        width=6,
        down="rabbitmq",
    )


def valkey() -> Panel:
    return look.lines(
        "Valkey memory",
        "Share of the limit of each instance. The cluster `cache` is meant to become full.",
        Query("redis_memory_used_bytes / redis_memory_max_bytes", "{{cluster}} {{instance}}:{{port}}"),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        down="valkey",
    )


def rabbitmq() -> Panel:
    return look.lines(
        "RabbitMQ memory",
        "Share of the limit of each broker.",
        Query("rabbitmq_process_resident_memory_bytes / rabbitmq_resident_memory_limit_bytes", "{{instance}}"),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        down="rabbitmq",
    )


def etcd() -> Panel:
    return look.lines(
        "etcd database",
        "Share of the allowed size.",
        Query("etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes", "{{instance}}"),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        down="etcd",
    )


def files() -> Panel:
    return look.lines(
        "Open files of replicas",
        "Share of the files that each process may open.",
        Query(
            'process_open_fds{job="services"} / process_max_fds{job="services"}',
            "{{service}} {{instance}} {{replica}}",
        ),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        width=12,
        down="replicas",
    )


def haproxy() -> Panel:
    return look.lines(
        "HAProxy load",
        "Share of time in which its threads are busy, on edge hosts and in the host proxies.",
        Query("1 - haproxy_process_idle_time_percent / 100", "{{instance}}"),
        unit=look.RATIO,
        limits=look.CAPACITY,
        most=1,
        width=12,
        down="edge",
    )
