"""`make test-full` is a list of parts: each runs alone, and leaves what it came to in build/full.json."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from click import BadParameter

from freehold.commands.parameters import SomeOf
from freehold.controller.progress import Phase
from freehold.dev import checks, suites
from tests import ROOT
from tests.support import deadline

PART = SomeOf("parts", lambda: suites.PARTS)


@pytest.fixture(autouse=True)
def _record(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(suites, "RECORD", tmp_path / "build" / "full.json")


def part(result: checks.Result | Exception) -> suites.Part:
    """Return a part that comes to this."""

    def run(_current: Phase) -> checks.Result:
        if isinstance(result, Exception):
            raise result
        return result

    return suites.Part("", run)


def test_parts_that_ran_are_recorded_next_to_earlier_ones(monkeypatch: pytest.MonkeyPatch) -> None:
    """With the commit, the time and the result; one that breaks is a failure, and the next one still runs."""
    results: dict[str, checks.Result | Exception] = {
        "one": checks.Result(passed=3),
        "two": OSError("no space left"),
        "three": checks.Result(passed=1, skipped=[("a", "no Grafana")]),
        "four": checks.Result(passed=1, skipped=[("b", f"{deadline.TOO_BUSY}: it takes 0 requests a second")]),
    }
    for name, result in results.items():
        monkeypatch.setitem(suites.PARTS, name, part(result))
    assert suites.run(["one"])
    assert not suites.run(["two", "three", "four"])
    record = json.loads(suites.RECORD.read_text())
    assert {name: entry["result"] for name, entry in record.items()} == {
        "one": "passed",
        "two": "failed",
        "three": "passed",
        "four": "incomplete",
    }
    head = subprocess.run(["git", "rev-parse", "HEAD"], capture_output=True, text=True, check=True, cwd=ROOT)
    assert {entry["commit"] for entry in record.values()} == {head.stdout.strip()}
    assert record["one"]["passed"] == 3
    assert record["one"]["seconds"] < 60
    assert "no space left" in record["two"]["failures"][0]


@pytest.mark.parametrize("words", ["hosts,vm", " Hosts  VM ", "vm, hosts, vm"])
def test_parts_are_named_in_any_usual_way(words: str) -> None:
    """Commas, spaces and capitals make no difference."""
    assert sorted(PART.convert(words, None, None)) == ["hosts", "vm"]


def test_all_parts_run_where_none_is_named() -> None:
    """An unknown one is refused with the list of those that there are."""
    assert PART.convert("", None, None) == []
    with pytest.raises(BadParameter, match=r"^must be one of lint, .*, vm \(it is host\)$"):
        PART.convert("host", None, None)


def test_every_slow_test_belongs_to_a_part() -> None:
    """And every part that has a lab built for its slow tests has some."""
    listed = subprocess.run(
        ["git", "grep", "-hoE", r"mark\.slow\(.*\)", "--", "tests/*.py"],
        capture_output=True,
        text=True,
        check=True,
        cwd=ROOT,
    )
    named = {line.split('"')[3] for line in listed.stdout.splitlines()}
    assert named == {
        "access",
        "tasks",
        *("edge", "edge-network", "volumes", "encryption-rotation"),
        *("aws-three", "aws-host", "drills-hosts", "hosts-replaced", "crashes", "hangs", "blackouts"),
        *("needs", "daily", "compose", "valkey", "tutorial", "empty", "receipts", "encryption"),
        *("lab", "aws", "watching", "services", "scaling", "hosts", "stores", "tiers", "servers", "upgrade", "package"),
        *("servers-habits", "servers-dns", "idle-stores"),
        *("buckets", "backups", "recovery", "drills", "overload", "rotation", "secrets", "postgres", "updates"),
    }
    assert named <= set(suites.PARTS)


def test_a_part_runs_its_own_slow_tests_alone() -> None:
    """Neither those of other parts nor those of every change."""
    command = [
        sys.executable,
        "-m",
        "pytest",
        "--collect-only",
        "-q",
        "-p",
        "no:cacheprovider",
        "tests/system/platform/test_converge.py",
    ]
    found = {}
    for part in ("watching", "hosts"):
        env = {**os.environ, suites.PART: part}
        listed = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, env=env)
        found[part] = [line for line in listed.stdout.splitlines() if "::" in line]
    assert found == {
        "watching": [
            "tests/system/platform/test_converge.py::test_a_second_run_changes_nothing[all hosts]",
            "tests/system/platform/test_converge.py::test_a_second_run_changes_nothing[check]",
        ],
        "hosts": [],
    }
