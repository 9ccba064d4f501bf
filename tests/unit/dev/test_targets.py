"""Each test is run by `make test` or by a suite, and a failure reaches their exit status."""

import json
import re
from pathlib import Path

import pytest

from freehold.dev import checks, full, suites, testing
from tests import ROOT


def outside(folders):
    files = testing.tracked("tests/*/test_*.py", "tests/test_*.py")
    return [name for name in files if not any(map(Path(name).is_relative_to, folders))]


def topics(name):
    return re.findall(r'mark\.slow\(\s*"[^"]*",\s*"([^"]*)"', (ROOT / name).read_text("utf-8"))


def test_a_target_collects_every_file():
    assert (
        outside([*(one for group in testing.LAB_FREE.values() for one in group), *testing.IN_LAB, "tests/smoke"]) == []
    )


def test_a_suite_collects_every_slow_test():
    assert [name for name in outside(full.FOLDERS) if topics(name)] == []
    named = {topic for name in testing.tracked("tests/*.py") for topic in topics(name)}
    assert sorted(named - {"upgrade"} | {"app", "roles", "platform", *suites.RELEASES}) == sorted(suites.SUITE_OF)
    assert all(topic in suites.topics(topic) for topic in suites.SUITE_OF), "a suite hides the topic of the same name"
    assert json.loads(full.RECORD.read_text("utf-8")).keys() == suites.SUITE_OF.keys()


@pytest.mark.parametrize("name", testing.TIERS)
@pytest.mark.parametrize("command", ["false", "no-such-program"])
def test_any_tier_that_fails_fails_the_whole(monkeypatch, tmp_path, name, command):
    monkeypatch.setattr(checks, "LOGS", tmp_path)
    for one in testing.TIERS:
        monkeypatch.setitem(testing.TIERS, one, checks.Check(one, [command if one == name else "true"]).run)
    assert not testing.run(testing.TIERS)
    assert testing.run(testing.TIERS.keys() - {name})
