"""The four tiers of tests: what each runs, on which lab, and which run at the same time."""

import json
import math
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

import yaml

from freehold import paths, prerequisites
from freehold.connect import playbooks
from freehold.dev.checks import LOGS, Check, Result, attempt, install, pytest, run_checks, summarise
from freehold.lab import Lab, cgroups, lab_name, layouts, network
from freehold.locks import locked
from freehold.state import secrets, specs
from freehold.state.state_folders import LAB_INVENTORY
from freehold.terminal.progress import Phase, notes
from tests.support.deadline import END, LINTING, TOO_SLOW, UNTIL

ROOT = paths.HOME
# `make test` has to end within 90 minutes, also on a slow machine. After these minutes it starts no other role, and no
# other test of the whole system. After the last, it interrupts such a test. The summary names what it left out.
ROLES_MINUTES, SYSTEM_MINUTES, END_MINUTES = 45, 70, 84
STARTED = "FREEHOLD_TESTS_STARTED"
# The tier `system` tests these on the whole platform: the edge, dashboards, logs, traces, logins, images, replicas and
# metrics, a restored backup, and stores and a virtual IP that lose a host during orders.
SHOWN_BY_SYSTEM = {
    "autoscaler",
    "backup",
    "etcd",
    "grafana",
    "haproxy",
    "host_proxy",
    "jaeger",
    "keepalived",
    "keycloak",
    "node_exporter",
    "oauth2_proxy",
    "patroni",
    "pgbouncer",
    "podman",
    "prometheus",
    "rabbitmq",
    "registry",
    "service",
    "swift",
    "syslog_ng",
    "valkey",
    "victorialogs",
}
# No installation has these unless its inventory asks for them.
OPTIONAL = {"edge_bgp", "edge_cache", "edge_dns", "loki", "openbao", "waf"}
# The roles whose scenarios `make test` leaves out, and why.
LEFT_OUT = dict.fromkeys(SHOWN_BY_SYSTEM, "the tier system shows it at work") | dict.fromkeys(OPTIONAL, "optional")
# The tests of the tier `lint`. In one process, they would leave a core idle at the end.
LAB_FREE = {
    "inventory": ["tests/static/inventory"],
    "snapshots": ["tests/static/snapshots"],
    "unit": ["tests/unit", "tests/static/consistency"],
    "aws": ["tests/integration/aws"],
    "package": ["tests/integration/package", "tests/static/vagrant", "tests/static/docs"],
}
# Those of the tier `system`, in this order. `freehold up` runs tests/smoke itself.
IN_LAB = ["tests/integration/lab", *(f"tests/system/{one}" for one in ("platform", "chaos", "drills", "operations"))]


def tracked(*patterns: str) -> list[str]:
    """Return the files that git knows, by pattern."""
    listed = subprocess.run(["git", "ls-files", "-z", *patterns], capture_output=True, text=True, check=True, cwd=ROOT)
    return [name for name in listed.stdout.split("\0") if name and (ROOT / name).exists()]


def _scripts(*interpreters: bytes) -> list[str]:
    """Return the files that start with one of these lines."""
    files = [name for name in tracked() if (ROOT / name).is_file()]  # not links to folders
    return [name for name in files if (ROOT / name).open("rb").read(64).startswith(interpreters)]


def lint(current: Phase) -> Result:
    """Run linters, type checks, and the tests that need no host."""
    install(prerequisites.LINT, current)
    promtool = str(prerequisites.unpack("promtool", current, LOGS / "prerequisites.log"))
    python = tracked("*.py")
    # A template with placeholders is not valid Python.
    scripts = [name for name in _scripts(b"#!/usr/bin/env python3", b"#!/usr/bin/python3") if not Path(name).suffix]
    sources = [*python, *(name for name in scripts if name.startswith("roles/"))]
    shell = sorted({*tracked("*.sh"), *_scripts(b"#!/bin/sh", b"#!/usr/bin/env bash")})
    checks = [
        # It has Ansible check the syntax of every playbook.
        Check("ansible-lint", [sys.executable, "-m", "tests.lint_ansible", "--offline", "--nocolor"]),
        Check("mypy", ["mypy", "--scripts-are-modules", *sources]),
        Check("import layers", ["lint-imports", "--no-cache"]),
        Check("ruff check", ["ruff", "check", *python, *scripts]),
        Check("ruff format", ["ruff", "format", "--check", *python, *scripts]),
        Check("yamllint", ["yamllint", "--strict", *tracked("*.yml", "*.yaml", ".yamllint", ".ansible-lint")]),
        Check("shellcheck", ["shellcheck", "--external-sources", *shell]),
        Check("alert rules", [promtool, "check", "rules", *map(str, specs.rule_files())]),
        Check("alert tests", [promtool, "test", "rules", *tracked("tests/static/alerts/*.yml")]),
        *(pytest(f"pytest {name}", folders) for name, folders in LAB_FREE.items()),
    ]
    with locked(LINTING):
        return run_checks([replace(check, is_patient=True) for check in checks], current)


def app(current: Phase, *, everything: bool = False) -> Result:
    """Test the order service with real servers.

    Two containers of the lab's base image run half of the tests each: they wait more than they work. `everything` adds
    those that take minutes.
    """
    with lab("app", current) as env:
        slow = {"FREEHOLD_FULL": "1"} if everything else {}
        halves = [
            Check(f"app {half}", ["app/tests/run", "--quiet", f"--half={half}"], env | slow, is_pytest=True)
            for half in (1, 2)
        ]
        return run_checks(halves, current)


def server(current: Phase) -> Result:
    """Install the whole platform on a server that looks like one from a cloud."""
    with lab("server", current) as env:
        # Tests of other labs, which may run meanwhile, have tighter time limits than an installation.
        patient = {cgroups.SHARES: str(cgroups.HOSTS_CPU_SHARES // 4)}
        return run_checks([pytest("existing server", ["tests/integration/servers"], env | patient)], current)


def roles(current: Phase, only: str = "", *, everything: bool = False) -> Result:
    """Test roles on their own hosts.

    Molecule runs one scenario for each role, on one lab that all share; three at a time if they use different hosts. If
    one role or everything is asked for, each also shows that a check and a second run change nothing. Otherwise this
    leaves out optional roles, and those that the tier `system` tests on the whole platform.
    """
    everything = everything or bool(only or os.environ.get("FREEHOLD_FULL"))
    names = [Path(path).parts[1] for path in tracked("roles/*/molecule/default/verify.yml")]
    names = [name for name in sorted(names, key=_place_in_site) if name == only or not only]
    left_out = [] if everything else [name for name in names if name in LEFT_OUT]
    names = [name for name in names if name not in left_out]
    with lab("roles", current, "nine") as env:
        _build_images(env, current, "roles")
        playbooks.run("lab", LAB_INVENTORY, current, LOGS / "roles-lab.log", env=env)
        secrets.generate(_lab(env).state / "secrets.yml")
        image = [sys.executable, "-m", "freehold.app_image", "build"]
        current.run(image, LOGS / "roles-service-image.log", env=env, cwd=ROOT)
        groups = _groups(env)
        current.done, current.total = 0, len(names)
        changes = {} if everything else {"FREEHOLD_SEQUENCE": "[prepare, converge, verify]"}
        until = math.inf if everything else _after(ROLES_MINUTES)
        checks = [_scenario(name, env | changes, groups) for name in names]
        result = _run_apart(checks, current, until=until)
        result += _nothing_left(_lab(env))
        result.skipped += [(f"role {name}", f"{LEFT_OUT[name]}: make test-full PART=roles") for name in left_out]
        return result


def _groups(env: dict[str, str]) -> dict[str, list[str]]:
    """Return the hosts of each group in the lab that an environment names."""
    command = ["ansible-inventory", "-i", f"inventories/{LAB_INVENTORY}", "--list"]
    listed = json.loads(subprocess.check_output(command, env=playbooks.environment() | env, cwd=ROOT))

    def hosts(name: str) -> list[str]:
        group = listed.get(name, {})
        return [*group.get("hosts", []), *(host for child in group.get("children", []) for host in hosts(child))]

    return {name: hosts(name) for name in listed}


def _nothing_left(used: Lab) -> Result:
    """Check that no host of a lab sent a packet to a private address outside of it."""
    if packets := network.rejected(used):
        return Result(failed=1, complaints=[("packets for private addresses outside of the lab", str(packets))])
    return Result(passed=1)


def _place_in_site(role: str) -> tuple[int, str]:
    order = re.findall(r"role: (\w+)", (ROOT / "ansible/site.yml").read_text())
    return (order.index(role) if role in order else -1, role)


def _scenario(role: str, env: dict[str, str], groups: dict[str, list[str]]) -> tuple[Check, set[str]]:
    """Return a role's scenario and the hosts that it works on."""
    kept = _lab(env).state / "molecule" / role
    if kept.exists():  # of a lab that was kept: it says that all is prepared
        shutil.rmtree(kept)
    folder = ROOT / f"roles/{role}/molecule/default"
    files = [file for name in ("prepare", "converge") if (file := folder / f"{name}.yml").exists()]
    plays = [play for file in files for play in yaml.safe_load(file.read_text())]
    patterns = {pattern for play in plays for pattern in re.findall(r"\w+", str(play.get("hosts", "all")))}
    hosts = {host for pattern in patterns for host in groups.get(pattern, [pattern])}
    changes = {
        "FREEHOLD_ROLE": role,
        "MOLECULE_EPHEMERAL_DIRECTORY": str(kept),
        "NO_COLOR": "1",
        "COLUMNS": "160",
    }
    return Check(f"role {role}", ["molecule", "test", "--no-command-borders"], {**env, **changes}, cwd="tests"), hosts


def _run_apart(
    checks: list[tuple[Check, set[str]]], current: Phase, at_once: int = 3, until: float = math.inf
) -> Result:
    """Run checks in their order, some at a time, never two that share a host. Skip those that did not start in time."""
    total, waiting, under_way = Result(), list(checks), dict[Future[Result], set[str]]()
    with ThreadPoolExecutor(at_once) as pool:
        while waiting or under_way:
            if waiting and time.time() > until:
                total.skipped += [(check.name, f"{TOO_SLOW}: make test-full PART=roles") for check, _ in waiting]
                waiting.clear()
                continue
            busy = set().union(*under_way.values())
            free = next((item for item in waiting if not item[1] & busy), None)
            if free and len(under_way) < at_once:
                waiting.remove(free)
                under_way[pool.submit(free[0].run, current)] = free[1]
                continue
            for ended in wait(under_way, return_when=FIRST_COMPLETED).done:
                del under_way[ended]
                total += ended.result()
    return total


def system(current: Phase) -> Result:
    """Build a lab from nothing, then cut the power of hosts and deploy while orders arrive."""
    limits = {UNTIL: str(_after(SYSTEM_MINUTES)), END: str(_after(END_MINUTES))}
    with lab("test", current) as env:
        return on_platform("pytest system", IN_LAB, current, env, limits)


def _after(minutes: float) -> float:
    """Return the time at which `make test` has run for some minutes. `make test-full` never reaches it."""
    return float(os.environ.get(STARTED, "inf")) + 60 * minutes


def on_platform(name: str, folders: list[str], current: Phase, env: dict[str, str], more: dict[str, str]) -> Result:
    """Bring a lab to what its inventory describes, and run tests on it with more in their environment."""
    total = run_checks([Check("up", [sys.executable, "-m", "freehold", "up"], env)], current)
    if not total.failed:
        total += run_checks([pytest(name, folders, env | more)], current)
        # After the end, pytest skips its own check of what left the lab.
        if time.time() > float(more.get(END, "inf")):
            total += _nothing_left(_lab(env))
    return total


def vm(current: Phase) -> Result:
    """Test the roles of the edge on an emulated machine with its own kernel, which takes nine minutes."""
    install(prerequisites.VM, current)
    return run_checks([pytest("pytest vm", ["tests/integration/vm"])], current)


def images(current: Phase) -> Result:
    """Build what the hosts of the tiers `roles` and `system` start from. Most of it is waiting for packages."""
    with lab("images", current, "nine") as env:
        _build_images(env, current, "images", "nice", "-n", "19")  # it may compile, and servers are tested meanwhile
    return Result()


def _build_images(env: dict[str, str], current: Phase, name: str, *prefix: str) -> None:
    """Download the artifacts and build the host images of a lab. Tiers that run together do this once.

    The prefix comes before the command that fetches the programs.
    """
    with locked(paths.cache_folder() / "locks" / "tested-images"):
        fetch = [*prefix, sys.executable, "-m", "freehold.artifacts", str(_lab(env).state / "artifacts")]
        current.run(fetch, LOGS / f"{name}-artifacts.log", env=env, cwd=ROOT)
        playbooks.run("image", LAB_INVENTORY, current, LOGS / f"{name}-image.log", env=env)


# What `make test` runs.
TIERS: dict[str, Callable[[Phase], Result]] = {"lint": lint, "app": app, "roles": roles, "system": system}
# What belongs to `roles`, and can start during `app`.
AHEAD: dict[str, Callable[[Phase], Result]] = {"images": images, "server": server}
# What is run only where it is named.
SLOW: dict[str, Callable[[Phase], Result]] = {"vm": vm}


@contextmanager
def lab(suffix: str, current: Phase, layout: str = layouts.DEFAULT) -> Iterator[dict[str, str]]:
    """Yield the environment variables of a new lab, and always remove that lab afterwards.

    FREEHOLD_KEEP=1 keeps it, to look at what failed. Its logs are kept in build/log in any case.
    """
    install(prerequisites.LAB, current)
    cgroups.give_way()
    name = f"{lab_name()[:24]}-{suffix}"
    env = {**os.environ, "FREEHOLD_LAB": name, "FREEHOLD_ROOT": str(ROOT), "FREEHOLD_INVENTORY": LAB_INVENTORY}
    env[layouts.VARIABLE] = layout
    # All hosts share a machine that may be slow: a login can take longer than to any real host.
    env.setdefault("ANSIBLE_TIMEOUT", "120")
    ours = Lab(name)
    try:
        yield env
    finally:
        if (ours.state / "log").exists():
            shutil.copytree(ours.state / "log", LOGS / name, dirs_exist_ok=True)
        if not os.environ.get("FREEHOLD_KEEP"):
            ours.destroy()


def _lab(env: dict[str, str]) -> Lab:
    return Lab(env["FREEHOLD_LAB"])


def _tier(name: str, role: str) -> tuple[Result, str]:
    """Run a tier, and return its result and its line of the summary."""
    return attempt(f"test-{name}", partial(roles, only=role) if name == "roles" else (TIERS | SLOW | AHEAD)[name])


def _lanes(names: list[str], role: str) -> tuple[list[str], list[str], list[str]]:
    """Return three rows of tiers that run at the same time: tests of labs, what belongs to `roles`, and the linters.

    Tests of servers often wait, so the other two rows get the CPU time that they leave. A terminal shows one tier at a
    time, so there each runs alone.
    """
    # One role needs no whole installation, and `make test-full` has a topic for it.
    ahead = ["server"] if "roles" in names and not (role or os.environ.get("FREEHOLD_FULL")) else []
    if notes.is_terminal or not {"app", "roles"} & set(names):
        return [one for name in names for one in (name, *(ahead if name == "roles" else []))], [], []
    if ahead or {"app", "roles"} <= set(names):
        ahead.insert(0, "images")
    return [name for name in names if name != "lint"], ahead, [name for name in names if name == "lint"]


def run(names: Iterable[str], role: str = "", left_out: Iterable[str] = ()) -> bool:
    """Run tiers, print the summary, and return whether nothing failed. `role` limits the tier `roles` to that role."""
    os.environ[STARTED] = str(time.time())
    main, ahead, linters = _lanes(list(names), role)
    ended = []
    with ThreadPoolExecutor(2) as pool:
        others = [pool.submit(lambda row: [_tier(name, role) for name in row], row) for row in (ahead, linters)]
        for name in main:
            if name not in {"app", "roles"}:  # no other lab may disturb it
                wait(others[:1])
            ended.append(_tier(name, role))
        ended += [one for other in others for one in other.result()]
    del os.environ[STARTED]
    return summarise(ended, left_out)
