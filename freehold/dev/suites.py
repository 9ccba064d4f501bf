"""`make test-full`: a list of parts. Each has a name, runs alone, and leaves its result in build/full.json."""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial

from freehold.controller import prerequisites
from freehold.controller.progress import Phase, console, phase
from freehold.dev import testing
from freehold.dev.checks import BUILD, COMPLAINT, LOGS, Check, Result, pytest, run_checks, summarise
from tests.support import deadline

# Names a part in pytest's environment: of the tests, only the slow ones of that part run.
PART = "FREEHOLD_PART"
RECORD = BUILD / "full.json"
RELEASES = ("fe09598", "5730d212")


@dataclass(frozen=True)
class Part:
    """Tests that take too long for every change and belong together."""

    text: str
    run: Callable[[Phase], Result]


def _in_lab(name: str, *paths: str, layout: str = "nine") -> Callable[[Phase], Result]:
    """Return what runs the slow tests of a part, by default in a lab that has a host for each job."""

    def run(current: Phase) -> Result:
        return testing.in_whole_lab(f"part {name}", paths, current, {PART: name}, layout)

    return run


def _roles(current: Phase) -> Result:
    return testing.roles(current, everything=True)


def _orders(current: Phase) -> Result:
    return testing.app(current, everything=True)


def _upgrade(current: Phase) -> Result:
    prerequisites.ensure(prerequisites.LAB, current, LOGS / "prerequisites.log")
    total = Result()
    for release in RELEASES:  # one after the other, because both use the same clone
        env = {**os.environ, "FREEHOLD_RELEASE": release}
        total += run_checks(
            [Check(f"upgrade {release}", ["tests/integration/upgrade/run", "--quiet"], env, is_pytest=True)], current
        )
    return total


def _valkey(current: Phase) -> Result:
    prerequisites.ensure({"npm": "npm"}, current, LOGS / "prerequisites.log")
    return _in_lab("valkey", "tests/system/platform", layout="three")(current)


def _alone(name: str, path: str, current: Phase) -> Result:
    """Run tests that need no lab from here."""
    return run_checks([pytest(name, [path], {**os.environ, PART: name})], current)


def _servers(name: str, current: Phase, path: str = "tests/integration/servers") -> Result:
    """Run tests that build their hosts themselves."""
    with testing.lab("test", current) as env:
        return run_checks([pytest(f"part {name}", [path], {**env, PART: name})], current)


def _servers_by_dns(current: Phase) -> Result:
    needed = {"/usr/share/doc/libnss-wrapper": "libnss-wrapper", "curl": "curl"}
    prerequisites.ensure(needed, current, LOGS / "prerequisites.log")
    return _servers("servers-dns", current)


PARTS: dict[str, Part] = {
    "lint": Part("linters, types, inventories and documents, as in `make test`", testing.lint),
    "system": Part("a new lab, as in `make test`", testing.system),
    "app": Part("every test of the order service", _orders),
    "roles": Part("every role, also in check mode and a second time", _roles),
    "tiers": Part(
        "power cuts and firewalls in a lab with a separate host for each job",
        _in_lab("tiers", "tests/system/platform", "tests/system/chaos"),
    ),
    "lab": Part("the lab itself: its hosts, volumes and networks", _in_lab("lab", "tests/integration/lab")),
    "aws": Part(
        "nine hosts on AWS, built, scaled and removed in a simulator", partial(_alone, "aws", "tests/integration/aws")
    ),
    "aws-three": Part(
        "the same with three hosts and a controller", partial(_alone, "aws-three", "tests/integration/aws")
    ),
    "aws-host": Part(
        "an instance of the simulator that serves as an app host of the lab",
        _in_lab("aws-host", "tests/system/operations"),
    ),
    "watching": Part("alerts, runbooks, logs, traces and dashboards", _in_lab("watching", "tests/system/platform")),
    "services": Part(
        "a service of your own, a rollback, images that fail, identity providers that fail",
        _in_lab("services", "tests/system/platform", "tests/system/operations"),
    ),
    "needs": Part(
        "a Django application with its own database, queue, bucket and login; external servers; tags",
        _in_lab("needs", "tests/system/platform", layout="three"),
    ),
    "daily": Part(
        "secrets of a service, one-off commands, schedules during a power cut, deploys from CI",
        _in_lab("daily", "tests/system/platform", layout="three"),
    ),
    "tasks": Part("tasks for requests, messages and times", _in_lab("tasks", "tests/system/platform", layout="three")),
    "access": Part("what services and operators may use", _in_lab("access", "tests/system/platform", layout="three")),
    "compose": Part(
        "a Compose file, built and deployed twice", _in_lab("compose", "tests/system/platform", layout="three")
    ),
    "volumes": Part(
        "files that stay: backed up, restored, moved, and fetched after a power cut",
        _in_lab("volumes", "tests/system/platform", layout="three"),
    ),
    "encryption": Part(
        "keys of services and of the shop, also during a power cut",
        _in_lab("encryption", "tests/system/platform", layout="three"),
    ),
    "encryption-rotation": Part(
        "new keys for services during requests", _in_lab("encryption-rotation", "tests/system/platform", layout="three")
    ),
    "edge": Part("WAF, limits and cache, attacked from the lab", _in_lab("edge", "tests/system/edge", layout="three")),
    "edge-network": Part(
        "TLS, TCP ports, DNS and BGP; then all optional parts stop",
        _in_lab("edge-network", "tests/system/edge", layout="three"),
    ),
    "receipts": Part(
        "the shop's task that writes receipts", _in_lab("receipts", "tests/system/platform", layout="three")
    ),
    "tutorial": Part("the commands of the tutorial", _in_lab("tutorial", "tests/system/platform", layout="three")),
    "empty": Part("a new lab without the sample shop", partial(_servers, "empty", path="tests/integration/lab")),
    "valkey": Part("Celery and BullMQ with a Valkey of their own, during faults", _valkey),
    "scaling": Part(
        "replicas and app hosts that follow the load",
        _in_lab("scaling", "tests/system/platform", "tests/system/operations"),
    ),
    "hosts": Part("app hosts that are added, removed and lost", _in_lab("hosts", "tests/system/operations")),
    "hosts-replaced": Part(
        "dead app hosts that the autoscaler replaces", _in_lab("hosts-replaced", "tests/system/operations")
    ),
    "stores": Part("hosts that are added to and removed from the stores", _in_lab("stores", "tests/system/operations")),
    "buckets": Part(
        "buckets with quotas, a power cut and a lost disk", _in_lab("buckets", "tests/system/platform", layout="three")
    ),
    "backups": Part(
        "restores to a point in time, and places that fail", _in_lab("backups", "tests/system/platform", layout="three")
    ),
    "drills": Part(
        "a switchover, deploys and restarts during requests", _in_lab("drills", "tests/system/drills", layout="three")
    ),
    "drills-hosts": Part(
        "hosts that are updated or replaced during requests",
        _in_lab("drills-hosts", "tests/system/drills", layout="three"),
    ),
    "crashes": Part(
        "programs that are killed or stay down, and full disks",
        _in_lab("crashes", "tests/system/platform", "tests/system/chaos", layout="three"),
    ),
    "blackouts": Part(
        "power cuts of all hosts, and files that were not saved",
        _in_lab("blackouts", "tests/system/chaos", layout="three"),
    ),
    "hangs": Part(
        "programs, disks and networks that hang during orders", _in_lab("hangs", "tests/system/chaos", layout="three")
    ),
    "overload": Part("orders while all hosts lack CPU time", _in_lab("overload", "tests/system/chaos", layout="three")),
    "rotation": Part(
        "certificates that expire, and a new authority, during requests",
        _in_lab("rotation", "tests/system/drills", layout="three"),
    ),
    "secrets": Part(
        "new passwords and keys during requests", _in_lab("secrets", "tests/system/drills", layout="three")
    ),
    "postgres": Part(
        "the next major version of PostgreSQL, and the way back, during orders",
        _in_lab("postgres", "tests/system/drills", layout="three"),
    ),
    "updates": Part(
        "updates that fail, are interrupted or must not start",
        _in_lab("updates", "tests/system/operations", layout="three"),
    ),
    "recovery": Part(
        "a lost platform, rebuilt on empty servers from its recovery sheet", partial(_servers, "recovery")
    ),
    "servers": Part(
        "one and three servers like those of a cloud, installed as the documentation describes",
        partial(_servers, "servers"),
    ),
    "servers-habits": Part(
        "three servers with DNS names, odd secrets and a proxy", partial(_servers, "servers-habits")
    ),
    "servers-dns": Part("three servers with a DNS record each, and public certificates", _servers_by_dns),
    "upgrade": Part("a lab of each release, upgraded while it is in use", _upgrade),
    "package": Part(
        "a lab that `freehold up` builds after `pip install`", partial(_alone, "package", "tests/integration/package")
    ),
    "idle-stores": Part(
        "stores that start at their first use", partial(_alone, "idle-stores", "tests/integration/package")
    ),
    "vm": Part("the edge's roles on a virtual machine with its own kernel", testing.vm),
}


def _git(*arguments: str) -> str:
    asked = subprocess.run(["git", *arguments], capture_output=True, text=True, check=True, cwd=testing.ROOT)
    return asked.stdout.strip()


def _record(name: str, entry: dict[str, object]) -> None:
    """Put a part's newest result into build/full.json, next to those of the others."""
    known = json.loads(RECORD.read_text(encoding="utf-8")) if RECORD.exists() else {}
    known[name] = entry
    RECORD.parent.mkdir(exist_ok=True)
    temporary = RECORD.with_suffix(".new")
    temporary.write_text(json.dumps(known, indent=2) + "\n", encoding="utf-8")
    temporary.replace(RECORD)


def _verdict(result: Result) -> str:
    if result.failed:
        return "failed"
    return "incomplete" if any(deadline.TOO_BUSY in reason for _, reason in result.skipped) else "passed"


def _run(name: str) -> Result:
    started = time.time()
    # What was tested is what lay here at the start.
    commit, changed = _git("rev-parse", "HEAD"), bool(_git("status", "--porcelain"))
    result = Result()
    try:
        with phase(f"part {name}") as current:
            result = PARTS[name].run(current)
    except Exception as error:  # noqa: BLE001  (the next parts still run)
        console.print(f"--- part {name}: {type(error).__name__}: {error}", markup=False)
        result += Result(failed=1, complaints=[(f"part {name}", str(error))])
    _record(
        name,
        {
            "commit": commit,
            "uncommitted_changes": changed,
            "started": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(started)),
            "seconds": round(time.time() - started),
            "result": _verdict(result),
            "passed": result.passed,
            "failed": result.failed,
            "skipped": len(result.skipped),
            "failures": [f"{test}: {' '.join(said.split())[:COMPLAINT]}" for test, said in result.complaints],
        },
    )
    return result


def run(names: Iterable[str]) -> bool:
    """Run parts one after another, print the summary, and return whether nothing failed."""
    total, lines = Result(), []
    for name in names:
        started = time.monotonic()
        result = _run(name)
        total += result
        counts = f"{result.passed} passed, {result.failed} failed, {len(result.skipped)} skipped"
        lines.append(f"{name:<10} {counts:<40} {(time.monotonic() - started) / 60:4.0f} min")
    summarise(total, lines)
    return not total.failed
