"""Scaling of services and hosts with the load: their policies, and the replicas on each host."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from freehold.model.scaling import METRIC_NAME, Metric
from freehold.model.services import read_only

# Adding a host takes a minute, and when one is removed, its replicas must move.
HOSTS_UP = {"window_seconds": 0, "step": 1, "pause_seconds": 120}
HOSTS_DOWN = {"window_seconds": 600, "step": 1, "pause_seconds": 300}
# Metrics that a policy can use without a query of its own. KNOWN has those of each tier. Read replicas count as hosts
# of PostgreSQL, together with the data hosts.
HOST_QUERIES = {
    "cpu": 'avg(sum by (instance) (rate(host_cpu_seconds_total{{instance=~"{hosts}"}}[1m])) '
    '/ on (instance) max by (instance) (host_cpus{{instance=~"{hosts}"}}))',
    "replicas": 'sum(max by (service) (freehold_replicas_recorded{{service=~"{services}"}})) '
    '/ max(freehold_hosts_recorded{{tier="{tier}"}})',
    "queries": 'sum(sum by (instance) (rate(pgbouncer_stats_queries_pooled_total{{instance=~"{hosts}"}}[1m])) '
    'unless on (instance) patroni_primary == 1) / max(freehold_hosts_recorded{{tier="{tier}"}})',
}
KNOWN = {"app": ("cpu", "replicas"), "postgres": ("cpu", "queries")}
ADDED = {"postgres": "replica"}
# The maximum of roles/patroni.
REPLICAS_MAX = 3


def scaling_policies(services: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Return the policy of each service that has one.

    A policy has `name`, `hosts`, `min`, `max`, `metrics` (`name`, `target`, `expr`, `query`), `up` and `down`.
    """
    return [
        {"name": one.name, "hosts": one.hosts} | one.scaling.policy(one.name, one.cpus)
        for one, _ in read_only(services, "scaling", "hosts", "cpus")
        if one.scaling
    ]


def host_policies(
    scaling: Mapping[str, Any], services: Sequence[Mapping[str, Any]], groups: Mapping[str, list[str]], tier: str
) -> list[dict[str, Any]]:
    """Return the policy of a tier's hosts, if there is one, like scaling_policies. `there` has the hosts that count.

    For `postgres`, the inventory sets `min` and `max` of the read replicas. The result has those of all PostgreSQL
    hosts, since they share the reads.
    """
    # The role autoscaler reports missing keys.
    if not {"min", "max", "metrics"} <= set(scaling):
        return []
    here = [host for host in sorted(groups.get(tier, [])) if host not in groups.get("fleet_leaving", [])]
    scaled = [str(service["name"]) for service in services if service["scaling"] and service["hosts"] == tier]
    known = {
        name: HOST_QUERIES[name].format(hosts="|".join(here), services="|".join(scaled), tier=tier)
        for name in KNOWN[tier]
    }
    metrics = scaling["metrics"]
    always = len(set(groups.get(tier, [])) - set(groups.get(ADDED[tier], []))) if tier in ADDED else 0
    return [
        {
            "name": tier,
            "there": here,
            "min": int(scaling["min"]) + always,
            "max": int(scaling["max"]) + always,
            "metrics": [Metric(one["name"], one["target"], one.get("query", "")).for_roles(known) for one in metrics],
            "up": HOSTS_UP | scaling.get("up", {}),
            "down": HOSTS_DOWN | scaling.get("down", {}),
        }
    ]


def host_policy_problems(
    scaling: Mapping[str, Any], variable: str, groups: Mapping[str, list[str]], tier: str
) -> list[str]:
    """Return the errors in a policy of hosts. Each has the name of the variable and what to do."""
    if not scaling:
        return []
    if missing := sorted({"min", "max", "metrics"} - set(scaling)):
        return [f"{variable} must have `min`, `max` and `metrics`, or be empty. Missing: {', '.join(missing)}."]
    (policy,) = host_policies(scaling, [], groups, tier)
    declared = sorted(set(groups.get(tier, [])) - set(groups.get("fleet_added", [])))
    metrics, names = policy["metrics"], [metric["name"] for metric in policy["metrics"]]
    known = " and ".join(KNOWN[tier])
    behaviours = (policy["up"], policy["down"])
    found = {
        "this inventory does not load the hosts that scaling added. Add a file scaled.yml with "
        "`plugin: freehold.platform.added_hosts` next to hosts.yml, as in inventories/example.": (
            "fleet_added" not in groups
        ),
        f"`max` must be at least `min`, {scaling['min']} (it is {scaling['max']}).": policy["max"] < policy["min"],
        f"`min` must be at least {len(declared)} (it is {scaling['min']}), because hosts in the inventory are never "
        f"removed: {', '.join(declared)}.": tier not in ADDED and policy["min"] < len(declared),
        f"`max` must be at most {REPLICAS_MAX} (it is {scaling['max']}), the maximum number of read replicas.": (
            tier in ADDED and int(scaling["max"]) > REPLICAS_MAX
        ),
        "`metrics` must not be empty. Name what the hosts should follow, such as cpu.": not metrics,
        f"`metrics` can name {known}, each once (it names {', '.join(names)}). Any other name needs a `query`, and has "
        "only lower-case letters, digits and _.": (
            any(not metric["expr"] or not re.fullmatch(METRIC_NAME, metric["name"]) for metric in metrics)
            or len(set(names)) < len(names)
        ),
        "each `target` of `metrics` must be more than 0.": any(metric["target"] <= 0 for metric in metrics),
        "in `up` and `down`, `step` must be at least 1, and seconds must not be negative.": (
            any(way["step"] < 1 or min(way.values()) < 0 for way in behaviours)
        ),
    }
    return [f"{variable}: {problem}" for problem, there in found.items() if there]


def placed(
    services: Sequence[Mapping[str, Any]],
    groups: Mapping[str, list[str]],
    host: str,
    recorded: Mapping[str, int],
    away: Sequence[str] = (),
) -> list[dict[str, Any]]:
    """Return the services with their number of replicas on a host. `recorded` lacks those that never scaled."""
    found = []
    for entry, (one, _) in zip(services, read_only(services, "scaling", "replicas"), strict=True):
        here = dict.fromkeys(("replicas", "least", "most"), int(one.replicas))
        if one.scaling:
            here = one.scaling.on_host(host, groups[entry["hosts"]], int(recorded.get(one.name, 0)), away)
        elif entry.get("singleton"):  # it runs on the host that has its lock
            here = {"replicas": 0, "least": 0, "most": 1}
        found.append({**entry, **here})
    return found


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (host_policies, host_policy_problems, placed, scaling_policies)}
