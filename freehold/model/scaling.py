"""The key `scaling` of a service: how the number of its replicas follows the load (docs/deploy/scaling.md)."""

from collections.abc import Mapping, Sequence
from typing import Annotated, Any

from freehold.model import forms
from freehold.model.section import Section, plain

METRIC_NAME = "[a-z][a-z0-9_]*"
# The metrics that need no query. Hosts report them for their replicas, and Prometheus scrapes them every two seconds.
KNOWN_METRICS = {
    "cpu": 'avg(rate(freehold_replica_cpu_seconds_total{{service="{name}"}}[6s])) / {cpus}',
    "in_flight": 'avg(avg_over_time(freehold_replica_in_flight{{service="{name}"}}[6s]))',
    "rate": 'avg(rate(freehold_replica_requests_total{{service="{name}"}}[6s]))',
}
# Only a web service has these.
OF_REQUESTS = ("in_flight", "rate")


class Metric(Section, frozen=True):
    """A value that the number of replicas follows."""

    example = "{name: cpu, target: 0.7}"

    name: Annotated[str, forms.text(METRIC_NAME, "a name of lowercase letters, digits and _").but(is_kept=True)]
    """`cpu`, `in_flight`, `rate`, or a name of your own with a `query`."""
    target: float
    """The value to keep, more than 0. The number of replicas becomes the current number times value / target, rounded
    up."""
    query: Annotated[str, forms.TEXT.or_empty()] = ""
    """PromQL that returns one value without labels. Prometheus then scrapes the service every two seconds."""

    def for_roles(self, known: Mapping[str, str]) -> dict[str, Any]:
        """Return it with `expr`, which is its own query or the known one of its name."""
        expression = self.query or known.get(self.name, "")
        return {"name": self.name, "target": float(self.target), "expr": expression, "query": self.query}


class Up(Section, frozen=True):
    """How fast replicas are added."""

    window_seconds: int = 0
    """More replicas must be needed for this long without a break."""
    step: int = 4
    """How many start at once, at most."""
    pause_seconds: int = 15
    """Time until the next ones start."""


class Down(Section, frozen=True):
    """How fast replicas are removed."""

    window_seconds: int = 300
    """Fewer replicas must be needed for this long without a break."""
    step: int = 1
    """How many stop at once, at most."""
    pause_seconds: int = 60
    """Time until the next ones stop."""


class Scaling(Section, frozen=True):
    """The number of replicas over all hosts."""

    example = "{min: 2, max: 6, metrics: [{name: cpu, target: 0.7}]}"

    min: int
    """At least 1. One on each host survives the loss of a host."""
    max: int
    """At most 9 for each host."""
    metrics: tuple[Metric, ...]
    """One or more. The one that needs the most replicas decides."""
    up: Up = Up()
    down: Down = Down()

    def is_answerable(self, *, gets_requests: bool) -> bool:
        """Return whether each metric has one value. A service without requests has none for those of requests."""
        counts_requests = any(one.name in OF_REQUESTS and not one.query for one in self.metrics)
        return len({one.name for one in self.metrics}) == len(self.metrics) and (gets_requests or not counts_requests)

    def policy(self, name: str, cpus: float) -> dict[str, Any]:
        """Return the policy of a service as Prometheus and the autoscaler read it."""
        # Without a limit, `cpu` is in cores.
        known = {metric: query.format(name=name, cpus=float(cpus or 1)) for metric, query in KNOWN_METRICS.items()}
        metrics = [one.for_roles(known) for one in self.metrics]
        return plain(self) | {"min": int(self.min), "max": int(self.max), "metrics": metrics}

    def on_host(self, host: str, hosts: Sequence[str], recorded: int, away: Sequence[str]) -> dict[str, int]:
        """Return the number of `replicas` on one of its hosts now, at `least` and at `most`.

        `recorded` is the number on all hosts together. The other hosts take over the replicas of hosts that are `away`,
        up to their own maximum.
        """
        now = spread(min(max(recorded, self.min), self.max), [one for one in hosts if one == host or one not in away])
        most = spread(self.max, hosts)[host]
        return {"replicas": min(now[host], most), "least": spread(self.min, hosts)[host], "most": most}


def spread(replicas: int, hosts: Sequence[str]) -> dict[str, int]:
    """Return the number of replicas on each host of a service: even shares, and the rest on the first hosts by name."""
    each, more = divmod(int(replicas), len(hosts))
    return {host: each + (place < more) for place, host in enumerate(sorted(hosts))}
