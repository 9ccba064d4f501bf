#!/usr/bin/python3
"""Adapt the number of replicas of each service, and of hosts of a tier, to the load.

Prometheus calculates how many are needed (rules/scaling.yml of the role `prometheus`). Every two seconds, this program
compares that with the record in etcd and writes the difference there, within the policy's limits, steps and pauses.

- App hosts read the record and start or stop replicas themselves (replicas/agent.py).
- `freehold autoscale` runs where the SSH keys are. It reads the path /hosts of this program, and adds
  or removes hosts.
- The other hosts run the replicas of dead hosts, so the record also names the dead hosts.
- Only the autoscaler that holds a lease in etcd is active. The others only read.
- If Prometheus does not answer, or its result is old, the record stays as it is.

Argument: the configuration file, JSON that the role `autoscaler` writes.
"""

from __future__ import annotations

import http.client
import json
import logging
import math
import sys
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from . import metrics
from .etcd import Etcd, UnreachableError, encode
from .services.record import HOSTS, SCALING, ChangedMeanwhileError, Record
from .web import client_tls

ROUND_SECONDS = 2
# An autoscaler that does not renew its lease for this long is no longer the active one.
LEASE_SECONDS = 8
FRESH_SECONDS = 10
LEADER = "/freehold/scaling/leader"
TIMEOUT_SECONDS = 2
# Prometheus evaluates the rules every two seconds. Results older than FRESH_SECONDS are ignored.
TOLD = '{__name__=~"freehold:(replicas|hosts)_target"}'
TARGETS = f"{TOLD} and (time() - timestamp({TOLD}) < {FRESH_SECONDS})"
METRICS = "freehold:scaling_ratio"
DEAD = f"freehold:host_dead and (time() - timestamp(freehold:host_dead) < {FRESH_SECONDS})"
PRESENT = "freehold:hosts_present"
BOUNDS = "the policy's limits"
# How the record names an autoscaler, before the name of its host.
AUTHOR = "autoscaler on "
LOGGER = logging.getLogger("autoscaler")


class UnknownError(Exception):
    """No Prometheus server answered."""


@dataclass(frozen=True)
class Behaviour:
    """How fast replicas or hosts are added, or removed."""

    step: int
    pause_seconds: float
    window_seconds: float = 0


@dataclass(frozen=True)
class Policy:
    """Limits for the replicas of a service, or the hosts of a tier."""

    least: int
    most: int
    up: Behaviour
    down: Behaviour

    def next(self, count: int, target: float, since_seconds: float, *, by_hand: bool = False) -> int:
        """Return the next number, if there have been `count` for `since_seconds` and `target` are needed.

        A number that was set `by_hand` is not lowered for a whole window. Prometheus applies the window only to the
        load, which is still low when an operator prepares for a rush.
        """
        inside = min(max(count, self.least), self.most)
        if inside != count:
            return inside
        wanted = min(max(round(target), self.least), self.most)
        behaviour = self.up if wanted > count else self.down
        if by_hand and wanted < count and since_seconds < behaviour.window_seconds:
            return count
        if wanted == count or since_seconds < behaviour.pause_seconds:
            return count
        return min(wanted, count + behaviour.step) if wanted > count else max(wanted, count - behaviour.step)


@dataclass(frozen=True)
class Subject:
    """A service with its replicas, or a tier with its hosts, that has a policy."""

    kind: str
    """`service` or `tier`, also the name of the label in metrics."""
    name: str

    @property
    def counted(self) -> str:
        """Return what is counted, as metrics and the record name it."""
        return "replicas" if self.kind == "service" else "hosts"

    @property
    def folder(self) -> str:
        """Return its folder in the record."""
        return SCALING if self.kind == "service" else HOSTS

    @property
    def label(self) -> str:
        """Return the label of its metrics."""
        return f'{self.kind}="{self.name}"'


class Prometheus:
    """Prometheus servers, this host's own first."""

    def __init__(self, config: dict[str, Any]) -> None:
        self._servers: list[str] = config["prometheus"]
        self._files: dict[str, str] = config["record"]

    def ask(self, query: str) -> list[dict[str, Any]]:
        """Return the series of the first answer, each with labels (`metric`) and `value`, or raise UnknownError."""
        return next(self._answers(query))

    def agreed(self, query: str, label: str) -> set[str]:
        """Return the values of a label that all servers that answer agree on. If none answers, raise UnknownError."""
        told = [{str(one["metric"].get(label, "")) for one in series} for series in self._answers(query)]
        return set.intersection(*told)

    def _answers(self, query: str) -> Iterator[list[dict[str, Any]]]:
        """Yield the answer of each server that gives one. If none does, raise UnknownError."""
        problems, tls = [], client_tls(self._files)  # the certificate may have been renewed
        for server in self._servers:
            address = f"https://{server}/api/v1/query?{urllib.parse.urlencode({'query': query})}"
            try:
                with urllib.request.urlopen(address, timeout=TIMEOUT_SECONDS, context=tls) as answer:
                    found: list[dict[str, Any]] = json.load(answer)["data"]["result"]
            except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
                problems.append(f"{server}: {error}")
                continue
            yield found
        if len(problems) == len(self._servers):
            raise UnknownError("; ".join(problems))


class Leadership:
    """A lease in etcd, and the key that names its holder."""

    def __init__(self, etcd: Etcd, host: str) -> None:
        self._etcd = etcd
        self._host = host
        self._lease = ""
        self.held = False

    def keep(self) -> bool:
        """Renew the lease, or try to get it, and return whether this host has it."""
        before = self.held
        try:
            self.held = self._keep()
        except UnreachableError:
            self.held = False
            raise
        if self.held != before:
            LOGGER.info(json.dumps({"event": "active" if self.held else "passive", "host": self._host}))
        return self.held

    def _keep(self) -> bool:
        if self._lease:
            kept = self._etcd.call("/v3/lease/keepalive", {"ID": self._lease})
            if int(kept.get("result", {}).get("TTL", "0")) <= 0:
                self._lease = ""
        if not self._lease:
            self._lease = self._etcd.call("/v3/lease/grant", {"TTL": LEASE_SECONDS})["ID"]
        key = encode(LEADER)
        mine = {"key": key, "target": "LEASE", "lease": self._lease}
        put = {"request_put": {"key": key, "value": encode(self._host), "lease": self._lease}}
        if self._etcd.call("/v3/kv/txn", {"compare": [mine], "success": []}).get("succeeded"):
            return True
        free = {"key": key, "target": "CREATE", "create_revision": "0"}
        return bool(self._etcd.call("/v3/kv/txn", {"compare": [free], "success": [put]}).get("succeeded"))


class Autoscaler:
    """Decide, record the decisions, and report them."""

    def __init__(self, config: dict[str, Any]) -> None:
        self.config = config
        self.policies = {
            Subject(kind, policy["name"]): Policy(
                policy["min"],
                policy["max"],
                *(
                    Behaviour(pace["step"], pace["pause_seconds"], pace["window_seconds"])
                    for pace in (policy["up"], policy["down"])
                ),
            )
            for kind, policies in (("service", config["policies"]), ("tier", config["host_policies"]))
            for policy in policies
        }
        self.record = Record(config["record"])
        self.prometheus = Prometheus(config)
        self.leadership = Leadership(self.record, config["host"])
        self.recorded = {subject: policy.least for subject, policy in self.policies.items()}
        self.reasons = dict.fromkeys(self.policies, "")
        # The report about hosts. Other threads read it, so each round replaces it as a whole.
        self.told: dict[str, Any] = {"active": False, "tiers": {}}
        self.decisions = {(subject, way): 0 for subject in self.policies for way in ("up", "down")}
        self.failures = dict.fromkeys(("etcd", "prometheus", "record", "unknown_service"), 0)
        self.round_at = 0.0
        self._seen: dict[Subject, int] = {}
        self._away: list[str] | None = None
        self._said: dict[object, str] = {}

    def round(self) -> None:
        """Compare what is needed with the record and, if this host is the active one, record the difference."""
        try:
            active = self.leadership.keep()
            entries = self._entries()
            self._seen = {subject: int(entry[subject.counted]) if entry else 0 for subject, entry in entries.items()}
            self.recorded = {subject: self._seen[subject] or policy.least for subject, policy in self.policies.items()}
            self.reasons = {subject: str(entry.get("reason", "")) for subject, entry in entries.items()}
            dead = self._decide(entries) if active else None
            self._note(dead)
            self.round_at = time.time()
            self.told = {"active": active, "tiers": self._tiers(dead)}
            self._say("etcd", "")
        except UnreachableError as error:
            self.told = {"active": False, "tiers": {}}
            self._fail("etcd", str(error))
        except ChangedMeanwhileError as error:
            self._fail("record", str(error))

    def _entries(self) -> dict[Subject, dict[str, Any]]:
        """Return the recorded entry of each service or tier with a policy, empty if there is none yet."""
        folders = {subject.folder for subject in self.policies}
        found = {folder: self.record.scalings(folder) for folder in folders}
        return {subject: found[subject.folder].get(subject.name, {}) for subject in self.policies}

    def _decide(self, entries: dict[Subject, dict[str, Any]]) -> set[str] | None:
        """Record how many are needed. Return the dead hosts, or None if they are not known."""
        tiers = [subject for subject in self.policies if subject.kind == "tier"]
        try:
            series = self.prometheus.ask(TARGETS)
            dead = self.prometheus.agreed(DEAD, "instance") if tiers else set()
            there = self.prometheus.ask(PRESENT) if not all(entries[tier] for tier in tiers) else []
        except UnknownError as error:
            self._fail("prometheus", str(error))
            return None
        self._say("prometheus", "")
        told = {_subject(one["metric"]): float(one["value"][1]) for one in series}
        asked = {subject: target for subject, target in told.items() if math.isfinite(target)}
        strangers = sorted(subject.name for subject in set(asked) - set(self.policies))
        if strangers:
            self._fail("unknown_service", repr(strangers))
        present = {str(one["metric"].get("tier", "")): round(float(one["value"][1])) for one in there}
        for subject, policy in self.policies.items():
            if subject in tiers and not entries[subject]:
                self._begin(subject, policy, present)
                continue
            count, target = self.recorded[subject], asked.get(subject)
            # The limits apply even if Prometheus has no result for it.
            by_hand = not entries[subject].get("by", AUTHOR).startswith(AUTHOR)
            wanted = policy.next(count, count if target is None else target, _age(entries[subject]), by_hand=by_hand)
            if wanted != count:
                self._change(subject, count, wanted)
        return dead

    def _note(self, dead: set[str] | None) -> None:
        """Record the dead hosts, if they are known and differ from what this autoscaler recorded last."""
        away = None if dead is None else sorted(dead)
        if away not in (None, self._away) and not self.config["dry_run"]:
            self.record.note_away(away)
            LOGGER.info(json.dumps({"event": "away", "hosts": away}))
        self._away = away

    def _begin(self, tier: Subject, policy: Policy, present: dict[str, int]) -> None:
        """If there is no record yet, record the current number of hosts. With a smaller one, hosts would be removed."""
        count = min(max(present.get(tier.name, 0), policy.least), policy.most)
        if present.get(tier.name) and not self.config["dry_run"]:
            by, reason = AUTHOR + self.config["host"], "the current number of hosts"
            self.record.scale(tier.name, count, by=by, reason=reason, seen=0, folder=tier.folder)
            LOGGER.info(json.dumps({"event": "begin", tier.kind: tier.name, "hosts": count}))

    def _change(self, subject: Subject, count: int, wanted: int) -> None:
        policy = self.policies[subject]
        reason = self._reason(subject) if policy.least <= count <= policy.most else BOUNDS
        way = "up" if wanted > count else "down"
        said = {"event": "scale", subject.kind: subject.name, "from": count, "to": wanted, "reason": reason}
        if self.config["dry_run"]:
            self._say(subject, json.dumps(said | {"event": "would scale"}))
            return
        by = AUTHOR + self.config["host"]
        seen = self._seen[subject]
        if self.record.scale(subject.name, wanted, by=by, reason=reason, seen=seen, folder=subject.folder):
            LOGGER.info(json.dumps(said))
            self.decisions[subject, way] += 1
            self.recorded[subject], self.reasons[subject] = wanted, reason

    def _reason(self, subject: Subject) -> str:
        """Return the values of the policy's metrics as text."""
        try:
            ratios = self.prometheus.ask(f"{METRICS}{{{subject.label}}}")
        except UnknownError:
            ratios = []
        told = [f"{one['metric']['metric']} is {float(one['value'][1]):.2f} of its target" for one in ratios]
        return ", ".join(sorted(told)) or BOUNDS

    def _fail(self, kind: str, why: str) -> None:
        self.failures[kind] += 1
        self._say(kind, json.dumps({"event": "failure", "kind": kind, "why": why}))

    def _say(self, what: object, words: str) -> None:
        """Log a line if it differs from the last one of its kind."""
        if words and self._said.get(what) != words:
            LOGGER.warning(words)
        self._said[what] = words

    @property
    def _fresh(self) -> bool:
        """Return whether the last successful round is recent. Otherwise the record may have changed since."""
        return time.time() - self.round_at < FRESH_SECONDS

    def _tiers(self, dead: set[str] | None) -> dict[str, Any]:
        """Return the report on each tier that has a record."""
        known = None if dead is None or self.config["dry_run"] else sorted(dead)
        return {
            tier.name: {
                "hosts": self.recorded[tier],
                "most": self.policies[tier].most,
                "reason": self.reasons[tier],
                "dead": known,
            }
            for tier in self.policies
            if tier.kind == "tier" and self._seen[tier]
        }

    def hosts(self) -> dict[str, Any]:
        """Return how many hosts are needed, for `freehold autoscale`. Only the report of an `active` autoscaler counts.

        Each tier has the number of `hosts`, the maximum (`most`), the `reason`, and the names of `dead` hosts (null if
        they are not known).
        """
        return self.told | {"active": self.told["active"] and self._fresh}

    def metrics(self) -> Iterator[str]:
        """Yield the metrics for Prometheus, one line each."""
        yield f"freehold_autoscaler_active {int(self.leadership.held)}"
        yield f"freehold_autoscaler_round_timestamp_seconds {self.round_at:.3f}"
        yield f"freehold_autoscaler_dry_run {int(self.config['dry_run'])}"
        for kind, failed in self.failures.items():
            yield f'freehold_autoscaler_failures_total{{kind="{kind}"}} {failed}'
        for subject, policy in self.policies.items():
            if self._fresh:
                yield f"freehold_{subject.counted}_recorded{{{subject.label}}} {self.recorded[subject]}"
            yield f"freehold_{subject.counted}_least{{{subject.label}}} {policy.least}"
            yield f"freehold_{subject.counted}_most{{{subject.label}}} {policy.most}"
        for (subject, way), decided in self.decisions.items():
            yield f'freehold_autoscaler_decisions_total{{{subject.label},direction="{way}"}} {decided}'


def _subject(labels: dict[str, str]) -> Subject:
    """Return the service or tier that a series in Prometheus's answer belongs to."""
    kind = "tier" if labels.get("__name__") == "freehold:hosts_target" else "service"
    return Subject(kind, str(labels.get(kind, "")))


def _age(entry: dict[str, Any]) -> float:
    """Return how many seconds ago the number was recorded."""
    if not entry:
        return float("inf")
    return (datetime.now(UTC) - datetime.fromisoformat(entry["at"])).total_seconds()


def main() -> None:
    """Run a round every two seconds, forever."""
    logging.basicConfig(level=logging.INFO, format="%(message)s", stream=sys.stdout)
    autoscaler = Autoscaler(json.loads(Path(sys.argv[1]).read_text(encoding="utf-8")))
    metrics.serve(autoscaler.config["port"], autoscaler.metrics, {"/hosts": autoscaler.hosts})
    while True:
        started = time.monotonic()
        autoscaler.round()
        time.sleep(max(0.0, ROUND_SECONDS - (time.monotonic() - started)))


if __name__ == "__main__":
    main()
