"""Autoscaling: how many replicas and hosts the load needs, why, and whether they exist."""

from grafana_foundation_sdk.models.dashboard import Dashboard, Panel

from dashboards import look
from dashboards.frame import Row, Variable, deploys, sheet
from dashboards.look import Query

SERVICE = 'service=~"$service"'
WHERE = 'zone=~"$zone", instance=~"$host"'
HERE = f"{SERVICE}, {WHERE}"
NAME = "{{service}} {{instance}} {{replica}}"
VARIABLES = (
    Variable("service", "Service", "label_values(freehold_replicas_wanted, service)"),
    Variable("zone", "Zone", 'label_values(freehold_replicas_wanted{service=~"$service"}, zone)'),
    Variable("host", "Host", 'label_values(freehold_replicas_wanted{service=~"$service", zone=~"$zone"}, instance)'),
)


def dashboard() -> Dashboard:
    """Return the dashboard."""
    return sheet(
        "autoscaling",
        "How many replicas and hosts are needed and ready, and why.",
        [
            Row("Replicas", [counts(), ratios()]),
            Row("Replicas by host", [by_host(), failed(), read()]),
            Row("Load of each replica", [processors(), requests()]),
            Row("Hosts", [hosts(), host_ratios()]),
            Row("Autoscalers", [active(), decisions(), failures()]),
        ],
        VARIABLES,
        ["service", "replicas", "capacity", "etcd", "logs"],
        marks=[deploys()],
    )


def counts() -> Panel:
    return look.lines(
        "Replicas: recorded, needed, ready",
        "Needed: calculated from the load. Recorded: the number in etcd, which the hosts follow. Min and max: limits "
        "of the policy.",
        Query(f"max by (service) (freehold_replicas_recorded{{{SERVICE}}})", "{{service}} recorded"),
        Query(f"max by (service) (freehold:replicas_desired{{{SERVICE}}})", "{{service}} needed"),
        Query(f"sum by (service) (freehold_replicas_ready{{{SERVICE}}})", "{{service}} ready"),
        Query(f"min by (service) (freehold_replicas_least{{{SERVICE}}})", "{{service}} min"),
        Query(f"max by (service) (freehold_replicas_most{{{SERVICE}}})", "{{service}} max"),
        unit=look.COUNT,
        width=12,
        down="service",
    )


def ratios() -> Panel:
    return look.lines(
        "Load compared with the target",
        "100 % is the target. Above 110 % more replicas are needed. Below 90 % fewer are needed if they can carry the "
        "load. If a policy has several metrics, the highest value decides.",
        Query(f"max by (service, metric) (freehold:scaling_ratio{{{SERVICE}}})", "{{service}} {{metric}}"),
        unit=look.RATIO,
        limits=look.TARGET,
        width=12,
    )


def by_host() -> Panel:
    return look.lines(
        "Replicas by host: desired and ready",
        "Each host's share of the recorded number, and how many of its replicas are ready.",
        Query(f"sum by (service, instance) (freehold_replicas_wanted{{{HERE}}})", "{{service}} {{instance}} desired"),
        Query(f"sum by (service, instance) (freehold_replicas_ready{{{HERE}}})", "{{service}} {{instance}} ready"),
        unit=look.COUNT,
        width=12,
        down="replicas",
    )


def failed() -> Panel:
    return look.lines(
        "Failed starts and stops",
        "Replicas that a host could not start or stop, within five minutes. The host tries again.",
        Query(
            f"sum by (service, instance) (increase(freehold_replicas_failures_total{{{HERE}}}[5m]))",
            "{{service}} {{instance}}",
        ),
        unit=look.COUNT,
        limits=look.NONE_IS_GOOD,
        width=6,
        down="logs",
    )


def read() -> Panel:
    return look.lines(
        "Age of the record on each host",
        "Time since each host read the number in etcd. Hosts read it after each change, and at least every 15 s.",
        Query(f"time() - max by (instance) (freehold_replicas_read_timestamp_seconds{{{WHERE}}})", "{{instance}}"),
        unit=look.SECONDS,
        limits=look.RECORD_SECONDS,
        width=6,
        down="etcd",
    )


def processors() -> Panel:
    return look.lines(
        "CPU of each replica",
        "CPU cores that its container uses.",
        Query(f"rate(freehold_replica_cpu_seconds_total{{{HERE}}}[$__rate_interval])", NAME),
        unit=look.COUNT,
        width=12,
        down="replicas",
    )


def requests() -> Panel:
    return look.lines(
        "Open requests of each replica",
        "Requests that it is working on, as counted by the host proxy. A worker has none.",
        Query(f"max by (service, instance, replica) (freehold_replica_in_flight{{{HERE}}})", NAME),
        unit=look.COUNT,
        width=12,
        down="service",
    )


def hosts() -> Panel:
    return look.lines(
        "Hosts: recorded, needed, present",
        "Needed: calculated from the load. Recorded: the number in etcd; `freehold autoscale` adds and removes the "
        "hosts. Min and max: limits of the policy.",
        Query("max by (tier) (freehold_hosts_recorded)", "{{tier}} recorded"),
        Query("max by (tier) (freehold:hosts_desired)", "{{tier}} needed"),
        Query("max by (tier) (freehold:hosts_present)", "{{tier}} present"),
        Query("min by (tier) (freehold_hosts_least)", "{{tier}} min"),
        Query("max by (tier) (freehold_hosts_most)", "{{tier}} max"),
        unit=look.COUNT,
        width=12,
        down="capacity",
    )


def host_ratios() -> Panel:
    return look.lines(
        "Load of the hosts compared with the target",
        "100 % is the target. Above 110 % more hosts are needed. Below 90 % fewer are needed "
        "if they can carry the load. If a policy has several metrics, the highest value decides.",
        Query('max by (tier, metric) (freehold:scaling_ratio{tier!=""})', "{{tier}} {{metric}}"),
        unit=look.RATIO,
        limits=look.TARGET,
        width=12,
        down="replicas",
    )


def active() -> Panel:
    return look.states(
        "Active autoscaler",
        "The one that decides. It holds the lease in etcd.",
        Query("max by (instance) (freehold_autoscaler_active)", "{{instance}}"),
        words=look.HOLDS,
        width=8,
        down="etcd",
    )


def decisions() -> Panel:
    return look.lines(
        "Decisions",
        "Changes of the recorded numbers within five minutes.",
        Query(
            f"sum by (service, direction) (increase(freehold_autoscaler_decisions_total{{{SERVICE}}}[5m]))",
            "{{service}} {{direction}}",
        ),
        Query(
            'sum by (tier, direction) (increase(freehold_autoscaler_decisions_total{tier!=""}[5m]))',
            "{{tier}} {{direction}}",
        ),
        unit=look.COUNT,
    )


def failures() -> Panel:
    return look.lines(
        "Failed rounds",
        "Within five minutes, by kind of failure. A failed round changes nothing.",
        Query(
            "sum by (instance, kind) (increase(freehold_autoscaler_failures_total[5m]))",
            "{{instance}} {{kind}}",
        ),
        unit=look.COUNT,
        limits=look.FAILED_ROUNDS,
        down="logs",
    )
