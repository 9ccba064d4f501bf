"""The tiers of `make test`: what each runs, and on which lab."""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Collection, Iterator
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
from freehold.state import secrets, specs
from freehold.state.state_folders import LAB_INVENTORY
from freehold.terminal.progress import Phase, notes

ROOT = paths.HOME
# The roles of `make test`. Its lab shows the others at work, and the topic `roles` runs all scenarios.
FEW_ROLES = ("topology", "base", "pki", "alertmanager")
# The tests of the tier `lint`. In one process, they would leave a core idle at the end.
LAB_FREE = {
    "unit": ["tests/unit"],
    "inventory": ["tests/static/inventory"],
    "snapshots": ["tests/static/snapshots"],
    "integration": ["tests/integration"],
    "files": ["tests/static/consistency", "tests/static/vagrant", "tests/static/docs"],
}
# Those of the tier `system`. `freehold up` runs tests/smoke itself.
MAIN_PATH = ["tests/system/chaos/test_an_application.py", "tests/system/operations/test_private_networks.py"]
# All that need a running platform, in this order.
IN_LAB = [
    f"tests/system/{one}" for one in ("platform", "services", "edge", "applications", "chaos", "drills", "operations")
]
QUICK = ["-m", "not slow"]
# A test that takes this long hangs. pytest then prints its stack and fails, before CI is cut off without a word.
HANGING = ["-o", "faulthandler_timeout=1500", "-o", "faulthandler_exit_on_timeout=true"]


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
        *(pytest(f"pytest {name}", [*QUICK, *HANGING, *folders]) for name, folders in LAB_FREE.items()),
    ]
    return run_checks([replace(check, is_patient=True) for check in checks], current)


def app(current: Phase, *, everything: bool = False) -> Result:
    """Test the order service with real servers.

    `everything` adds a second container for the tests in which servers and workers fail.
    """
    with lab("app", current) as env:
        parts = ("quick", "faults") if everything else ("quick",)
        checks = [Check(f"app {one}", ["app/tests/run", "-q", f"--part={one}"], env, is_pytest=True) for one in parts]
        return run_checks(checks, current)


def roles(current: Phase, only: str = "", *, everything: bool = False) -> Result:
    """Test roles on their own hosts.

    Molecule runs one scenario for each role, on one lab that all share; three at a time if they use different hosts. If
    one role or everything is asked for, each also shows that a check and a second run change nothing.
    """
    everything = everything or bool(only)
    names = [Path(path).parts[1] for path in tracked("roles/*/molecule/default/verify.yml")]
    names = sorted([only] if only else names if everything else FEW_ROLES, key=_place_in_site)
    with lab("roles", current, "nine") as env:
        fetch = [sys.executable, "-m", "freehold.artifacts", str(_lab(env).state / "artifacts")]
        current.run(fetch, LOGS / "roles-artifacts.log", env=env, cwd=ROOT)
        playbooks.run("image", LAB_INVENTORY, current, LOGS / "roles-image.log", env=env)
        playbooks.run("lab", LAB_INVENTORY, current, LOGS / "roles-lab.log", env=env)
        secrets.generate(_lab(env).state / "secrets.yml")
        image = [sys.executable, "-m", "freehold.sample.app_image", "build"]
        current.run(image, LOGS / "roles-service-image.log", env=env, cwd=ROOT)
        groups = _groups(env)
        current.done, current.total = 0, len(names)
        changes = {"FREEHOLD_FULL": "1"} if everything else {"FREEHOLD_SEQUENCE": "[prepare, converge, verify]"}
        checks = [_scenario(name, env | changes, groups) for name in names]
        return _run_apart(checks, current) + _nothing_left(_lab(env))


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


def _run_apart(checks: list[tuple[Check, set[str]]], current: Phase, at_once: int = 3) -> Result:
    """Run checks in their order, some at a time, never two that share a host."""
    total, waiting, under_way = Result(), list(checks), dict[Future[Result], set[str]]()
    with ThreadPoolExecutor(at_once) as pool:
        while waiting or under_way:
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
    """Build a lab from nothing. Deploy a Compose file, change it, cut the power of a host, and restore a database."""
    with lab("test", current) as env:
        return on_platform("pytest system", [*HANGING, *MAIN_PATH], current, env)


def on_platform(name: str, arguments: list[str], current: Phase, env: dict[str, str]) -> Result:
    """Bring a lab to what its inventory describes, and run pytest on it."""
    total = run_checks([Check("up", [sys.executable, "-m", "freehold", "up"], env)], current)
    return total if total.failed else total + run_checks([pytest(name, arguments, env)], current)


TIERS: dict[str, Callable[[Phase], Result]] = {"lint": lint, "app": app, "roles": roles, "system": system}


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


def run(names: Collection[str], role: str = "") -> bool:
    """Run tiers, print the summary, and return whether nothing failed. `role` limits the tier `roles` to that role.

    The linters use the CPU time that the tests of servers leave, but they would disturb the times of `system`. A
    terminal shows one tier at a time, so there each runs alone.
    """

    def tier(name: str) -> tuple[Result, str]:
        return attempt(f"test-{name}", partial(roles, only=role) if role and name == "roles" else TIERS[name])

    aside = [name for name in names if name == "lint" and not notes.is_terminal]
    with ThreadPoolExecutor(1) as pool:
        linted = pool.map(tier, aside)
        ended = [*(tier(name) for name in names if name not in {*aside, "system"}), *linted]
    return summarise([*ended, *(tier(name) for name in names if name == "system")])
