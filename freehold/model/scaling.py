"""The key `scaling` of a service: how the number of its replicas follows the load (docs/how-to/scale.md)."""

from __future__ import annotations

from typing import Annotated

from freehold.model import forms
from freehold.model.section import Section

METRIC_NAME = "[a-z][a-z0-9_]*"
# The metrics that need no query. Only a web service has those of requests.
OF_REQUESTS = ("in_flight", "rate")
KNOWN_METRICS = ("cpu", *OF_REQUESTS)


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
