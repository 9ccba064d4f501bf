#!/usr/bin/python
"""Give one host of a service a share of its requests, and compare the host with the others."""

from __future__ import annotations

import json
import math
import os
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.haproxy import Haproxy

DOCUMENTATION = r"""
module: haproxy_canary
short_description: Give one host of a service a share of its requests, and compare the host with the others
description:
  - C(tried) gives a host a share of the requests of a service on this edge host. For some seconds, it compares the host
    with the others. A host that fails the comparison gets no more requests when the module returns.
  - C(ended) gives all hosts of all services equal shares again.
  - Failed requests are those with an answer of 5xx or without an answer, and attempts that the edge retried on another
    host. The host fails the comparison if three or more of its requests failed, and more than the error rate of the
    others plus one percent explains.
  - It also fails if too many of its answers took longer than 1.5 times the 99th percentile of the others plus 50 ms.
    One percent is expected.
  - Both limits are the expected number plus three standard deviations of the binomial distribution. So a few requests
    more or less do not decide.
  - One short pause of a host hits all requests that are under way. So unless users got errors, a failed comparison is
    repeated, and the host must fail three in a row.
options:
  state: {type: str, choices: [tried, ended], required: true}
  services: {description: Names of services., type: list, elements: str, default: []}
  host: {description: Name of the host., type: str, default: ""}
  percent: {description: Share of the requests in percent., type: int, default: 0}
  seconds: {description: Seconds to compare the hosts., type: int, default: 0}
"""

RETURN = r"""
host:
  description: >-
    Result of the host: C(requests), C(failed) and C(p99_ms), the 99th percentile of its response times, or -1 without
    answers.
  type: dict
  returned: tried
others: {description: The same for all other hosts., type: dict, returned: tried}
reason: {description: "Why the host failed the comparison, or empty.", type: str, returned: tried}
"""

SOCKET = "/run/haproxy/admin.sock"
MAP = "/etc/haproxy/canaries.map"
POLL_SECONDS = 2.0
# Time for the last log lines to reach the journal.
LOGGED_SECONDS = 1.0

FEWEST_FAILED = 3
FEWEST_TIMES = 100
SHARE = 0.01  # allowed: this much above the others' error rate, and this share of slow answers
SLOWER = (1.5, 50)  # slow: this many times the others' 99th percentile, plus this many milliseconds
DEVIATIONS = 3
COMPARISONS = 3

ANSWERS = ("hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx")
# HAProxy's counters of a server. Users get an error for 5xx, no connection and no answer, but not for retried attempts.
ERRORS = ("hrsp_5xx", "econ", "eresp")
FAILURES = (*ERRORS, "wretr")


class Metrics:
    """Requests, failures and response times of one host, or of all others."""

    def __init__(self, requests: int = 0, failed: int = 0, errors: int = 0) -> None:
        self.requests = requests
        self.failed = failed
        self.errors = errors  # the failures that users saw
        self.times: list[int] = []  # sorted

    @property
    def p99_ms(self) -> int:
        """Return the 99th percentile of the response times, by the nearest rank, or -1 without any."""
        return self.times[-(-len(self.times) * 99 // 100) - 1] if self.times else -1

    def told(self) -> dict[str, int]:
        """Return the result as the module reports it."""
        return {"requests": self.requests, "failed": self.failed, "p99_ms": self.p99_ms}


def explained(requests: int, share: float) -> float:
    """Return how many of `requests` may be affected by chance, if `share` of all are."""
    share = min(share, 1.0)
    return requests * share + DEVIATIONS * math.sqrt(requests * share * (1 - share))


def failing(host: Metrics, others: Metrics) -> str:
    """Return why the host fails more requests than the others, or an empty text."""
    share = others.failed / max(others.requests, 1) + SHARE
    if host.failed < FEWEST_FAILED or host.failed <= explained(host.requests, share):
        return ""
    return f"{host.failed} of {host.requests} requests failed, on the others {others.failed} of {others.requests}"


def slow(host: Metrics, others: Metrics) -> str:
    """Return why the host is slower than the others, or an empty text."""
    times, more = SLOWER
    limit = times * others.p99_ms + more
    late = sum(time > limit for time in host.times)
    if min(len(host.times), len(others.times)) < FEWEST_TIMES or late <= explained(len(host.times), SHARE):
        return ""
    said = f"99 % of {len(host.times)} responses took at most {host.p99_ms} ms, on the others {others.p99_ms} ms"
    return f"{said}; {late} took more than {limit:.0f} ms"


class Edge(Haproxy):
    """The HAProxy of an edge host."""

    def __init__(self, module: AnsibleModule) -> None:
        super().__init__(SOCKET)
        self._module = module

    def _servers(self) -> list[dict[str, str]]:
        """Return the statistics of each host in each backend, without its backup entries (`-unasked`)."""
        return [row for row in self.statistics() if row.get("type") == "2" and not row["svname"].endswith("-unasked")]

    def _of(self, service: str) -> list[dict[str, str]]:
        # The name of a service has no underscore, so the first one ends it.
        return [row for row in self._servers() if row["pxname"].partition("_")[0] == service]

    def give(self, service: str, host: str, percent: int) -> None:
        """Give a host exactly this share of the requests of a service."""
        backends = [row["pxname"] for row in self._of(service) if row["svname"] == host]
        if not backends:
            raise OSError(f"{host} is not a host of {service} in the configuration of HAProxy")
        for backend in backends:
            self.tell(f"set server {backend}/{host} weight 0")
        self.tell(f"{'set' if service in self.keys(MAP) else 'add'} map {MAP} {service} {host}:{percent}")

    def end(self) -> bool:
        """Give all hosts equal shares again, and return whether one had another share."""
        tried = [f"{row['pxname']}/{row['svname']}" for row in self._servers() if row["uweight"] == "0"]
        # While HAProxy reloads, it may still have a configuration without this map, such as that of the package.
        shares = self.keys(MAP)
        if not self._module.check_mode:
            for server in tried:
                self.tell(f"set server {server} weight 100%")
            if shares:
                self.tell(f"clear map {MAP}")
        return bool(tried or shares)

    def counted(self, services: list[str], host: str) -> tuple[Metrics, Metrics]:
        """Return the requests and failures of the host, and of the others, since HAProxy started."""
        found = (Metrics(), Metrics())
        for row in (row for service in services for row in self._of(service)):
            metrics = found[row["svname"] != host]
            count = {name: int(row.get(name) or 0) for name in (*ANSWERS, *FAILURES)}
            metrics.failed += sum(count[name] for name in FAILURES)
            metrics.errors += sum(count[name] for name in ERRORS)
            metrics.requests += sum(count[name] for name in {*ANSWERS, *FAILURES})
        return found

    def times(self, services: list[str], host: str, since: float) -> tuple[list[int], list[int]]:
        """Return the response times of the host, and of the others, from the log, in milliseconds."""
        journal = ["journalctl", "--unit=haproxy", "--output=cat", "--no-pager", f"--since=@{since:.6f}"]
        _, out, _ = self._module.run_command(journal, check_rc=True)
        found: tuple[list[int], list[int]] = ([], [])
        for line in out.splitlines():
            try:
                said = json.loads(line)
            except ValueError:
                continue
            if not isinstance(said, dict):
                continue
            service, _, way = str(said.get("backend", "")).partition("_")
            # Routes without a timeout are for streams, which answer only when there is something to send.
            if service in services and not way.startswith("0_") and said.get("response_ms", -1) >= 0:
                found[str(said["server"]).removesuffix("-unasked") != host].append(said["response_ms"])
        return found


def compared(edge: Edge, services: list[str], host: str, seconds: int) -> tuple[list[Metrics], str]:
    """Watch the host and the others for some seconds. Return their results, and why the host did worse."""
    began, before = time.time(), edge.counted(services, host)
    until = time.monotonic() + seconds

    def seen() -> list[Metrics]:
        now = edge.counted(services, host)
        return [
            Metrics(after.requests - then.requests, after.failed - then.failed, after.errors - then.errors)
            for then, after in zip(before, now, strict=True)
        ]

    metrics = seen()
    while not failing(*metrics) and (left := until - time.monotonic()) > 0:
        time.sleep(min(POLL_SECONDS, left))
        metrics = seen()
    reason = failing(*metrics)
    if not reason and seconds:
        time.sleep(LOGGED_SECONDS)
        for found, times in zip(metrics, edge.times(services, host, began), strict=True):
            found.times = sorted(times)
        reason = slow(*metrics)
    return metrics, reason


def tried(edge: Edge, params: dict[str, Any]) -> dict[str, Any]:
    """Give the host its share, and return the result of the last comparison."""
    services, host = params["services"], params["host"]
    for service in services:
        edge.give(service, host, params["percent"])
    for _ in range(COMPARISONS):
        metrics, reason = compared(edge, services, host, params["seconds"])
        if not reason or failing(*(Metrics(one.requests, one.errors) for one in metrics)):
            break
    if reason:
        for service in services:
            edge.give(service, host, 0)
    return {"host": metrics[0].told(), "others": metrics[1].told(), "reason": reason}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["tried", "ended"], "required": True},
            "services": {"type": "list", "elements": "str", "default": []},
            "host": {"type": "str", "default": ""},
            "percent": {"type": "int", "default": 0},
            "seconds": {"type": "int", "default": 0},
        },
        supports_check_mode=True,
    )
    os.nice(10)  # this host serves users meanwhile
    edge, params = Edge(module), module.params
    try:
        if params["state"] == "ended":
            module.exit_json(changed=edge.end())
        if module.check_mode:
            module.exit_json(changed=True, host={}, others={}, reason="")
        module.exit_json(changed=True, **tried(edge, params))
    except OSError as error:
        module.fail_json(msg=f"Could not change the shares of the hosts: {error}")


if __name__ == "__main__":
    main()
