"""`make test-full` runs suites of topics, which share a lab and leave their results in build/full.json."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest
from click import BadParameter

from freehold.commands.parameters import SomeOf
from freehold.dev import checks, commands, full, suites, testing
from freehold.terminal.progress import Phase
from tests import ROOT
from tests.support import deadline

NAMES = SomeOf("suites", commands._suites)


@pytest.fixture(autouse=True)
def _record(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(full, "RECORD", tmp_path / "build" / "full.json")


def comes_to(result: checks.Result | Exception, _current: Phase) -> checks.Result:
    if isinstance(result, Exception):
        raise result
    return result


def test_topics_that_ran_are_recorded_next_to_earlier_ones(monkeypatch: pytest.MonkeyPatch) -> None:
    """With the commit, the time and the result; one that breaks is a failure, and the next one still runs."""
    results: dict[str, checks.Result | Exception] = {
        "one": checks.Result(passed=3),
        "two": OSError("no space left"),
        "three": checks.Result(passed=1, skipped=[("a", "no Grafana")]),
        "four": checks.Result(passed=1, skipped=[("b", f"{deadline.TOO_BUSY}: it takes 0 requests a second")]),
    }
    for name, result in results.items():
        monkeypatch.setitem(full.ALONE, name, partial(comes_to, result))
    assert full.run(["one"])
    assert not full.run(["two", "three", "four"])
    record = json.loads(full.RECORD.read_text())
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


@pytest.mark.parametrize(
    ("names", "broken", "wanted"),
    [
        (["faults"], None, "three overload hangs crashes removed"),
        (["faults"], checks.Result(failed=1), "three overload hangs removed three crashes removed"),
        (["faults"], OSError("no space left"), "three overload hangs removed three crashes removed"),
        (["power-cuts"], None, "nine tiers lab removed three blackouts removed"),
        (["storage"], None, "three buckets backups removed three recovery removed"),
        (["hosts", "stores"], None, "nine hosts removed nine stores removed"),
    ],
)
def test_topics_share_a_lab_until_one_fails_or_needs_another(
    monkeypatch: pytest.MonkeyPatch, names: list[str], broken: checks.Result | Exception | None, wanted: str
) -> None:
    """`broken` is the result of the topic `hangs`. Topics that are named one by one share nothing."""
    events: list[str] = []

    @contextmanager
    def lab(_suffix: str, _current: Phase, layout: str = "three") -> Iterator[dict[str, str]]:
        events.append(layout)
        yield {"FREEHOLD_LAB": "never-created"}
        events.append("removed")

    def run(check: checks.Check, current: Phase) -> checks.Result:
        if topic := (check.env or {}).get(full.TOPIC):
            events.append(topic)
        return comes_to(broken, current) if broken and topic == "hangs" else checks.Result(passed=1)

    monkeypatch.setattr(testing, "lab", lab)
    monkeypatch.setattr(checks.Check, "run", run)
    assert full.run(names) == (not broken)
    assert events == wanted.split()


@pytest.mark.parametrize("words", ["hosts,vm", " Hosts  VM ", "vm, hosts, vm"])
def test_topics_are_named_in_any_usual_way(words: str) -> None:
    """Commas, spaces and capitals make no difference."""
    assert sorted(NAMES.convert(words, None, None)) == ["hosts", "vm"]


def test_all_suites_run_where_none_is_named() -> None:
    """An unknown one is refused with the list of those that there are."""
    assert NAMES.convert("", None, None) == []
    with pytest.raises(BadParameter, match=r"^must be one of quick, .*, hosts, .* \(it is host\)$"):
        NAMES.convert("host", None, None)


def test_every_slow_test_belongs_to_one_suite() -> None:
    """And every topic that selects slow tests has some."""
    listed = subprocess.run(
        ["git", "grep", "-hoE", r"mark\.slow\(.*\)", "--", "tests/*.py"],
        capture_output=True,
        text=True,
        check=True,
        cwd=ROOT,
    )
    named = {line.split('"')[3] for line in listed.stdout.splitlines()}
    topics = [topic for suite in suites.SUITES.values() for topic in suite.topics]
    assert sorted(topics) == sorted(named | {"lint", "system", "app", "roles", "vm"})
    assert all(topic in suites.topics(topic) for topic in topics), "a suite hides the topic of the same name"


def test_the_manual_has_each_topic_in_its_place() -> None:
    page = (ROOT / "docs/contributing/tests.md").read_text(encoding="utf-8")
    rows = re.findall(r"(?m)^\| (?:`([\w-]+)` )?\| `([\w-]+)`(\*?) \|", page)
    assert rows == [
        ("" if place else name, topic, "*" * (topic in full.NINE_HOSTS))
        for name, suite in suites.SUITES.items()
        for place, topic in enumerate(suite.topics)
    ]


def test_a_topic_runs_its_own_slow_tests_alone() -> None:
    """Neither those of other topics nor those of every change."""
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
    for topic in ("watching", "hosts"):
        env = {**os.environ, full.TOPIC: topic}
        listed = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, env=env)
        found[topic] = [line for line in listed.stdout.splitlines() if "::" in line]
    assert found == {
        "watching": [
            "tests/system/platform/test_converge.py::test_a_second_run_changes_nothing[all hosts]",
            "tests/system/platform/test_converge.py::test_a_second_run_changes_nothing[check]",
        ],
        "hosts": [],
    }
