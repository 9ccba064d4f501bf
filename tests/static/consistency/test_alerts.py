"""Each alert says what it saw and where to read on, and was seen to fire and not to fire."""

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold import paths
from freehold.state import specs
from tests import ROOT
from tests.support import runbooks

RULES = specs.rule_files()
SEVERITIES = {"critical", "warning"}

# What deletes data or gives up members of a cluster. A runbook is read in a hurry, and its commands are copied.
DESTROYS = re.compile(
    r"purge_queue|delete_queue|dead-letters drop|force_reset|force_boot|forget_cluster_node|\breset\b|force-new-cluster"
    r"|\brm -|\bdd |mkfs|wipefs|pg_resetwal|\bDROP\b|\bTRUNCATE\b|\bDELETE\b|FLUSH(ALL|DB)|patronictl.* remove|--delete"
)
COMMAND = re.compile(r"`([^`]+)`|^ {4,}(.+)$", re.MULTILINE)


def _alerts() -> dict[str, dict[str, Any]]:
    groups = [group for file in RULES for group in yaml.safe_load(file.read_text())["groups"]]
    return {rule["alert"]: rule for group in groups for rule in group["rules"] if "alert" in rule}


def _tests() -> list[dict[str, Any]]:
    files = sorted(ROOT.glob("tests/static/alerts/*.yml"))
    cases = [case for file in files for case in yaml.safe_load(file.read_text())["tests"]]
    return [test for case in cases for test in case["alert_rule_test"]]


ALERTS = _alerts()
TESTS = _tests()


@pytest.mark.parametrize("name", ALERTS)
def test_an_alert_has_a_severity_and_a_summary_with_the_value(name: str) -> None:
    """The one that always fires is the only one without a severity that people hear of."""
    rule = ALERTS[name]
    allowed = {"none"} if name == "DeadMansSwitch" else SEVERITIES
    assert rule["labels"]["severity"] in allowed
    assert "$value" in rule["annotations"]["summary"]


@pytest.mark.parametrize("name", ALERTS)
def test_an_alert_leads_to_its_section_of_a_runbook(name: str) -> None:
    """The section says what to do, or links to the section that does."""
    page, _, anchor = ALERTS[name]["annotations"]["runbook"].partition("#")
    assert anchor == name.lower()
    assert re.search(r"\*\*Fix:|\]\(#|Run `freehold ", runbooks.sections(ROOT / page)[name])


def test_no_section_is_left_of_an_alert_that_is_gone() -> None:
    """A heading of one word is the name of an alert."""
    headings = [heading for page in runbooks.PAGES for heading in runbooks.sections(page) if " " not in heading]
    assert sorted(headings) == sorted(ALERTS)


def test_the_index_leads_to_the_page_of_each_alert() -> None:
    """It lists the first words of the names. The longest match counts."""
    rows = re.findall(r"\]\((\w+\.md)\) \| (.+) \|", (runbooks.FOLDER / "README.md").read_text(encoding="utf-8"))
    pages = {word: page for page, words in rows for word in words.split("`")[1::2]}
    for page in runbooks.FOLDER.glob("*.md"):
        for name in runbooks.sections(page):
            assert pages[max((word for word in pages if name.startswith(word)), key=len)] == page.name, name


@pytest.mark.parametrize("name", ALERTS)
def test_an_alert_was_seen_to_fire_and_not_to_fire(name: str) -> None:
    """What promtool tests (`make test-lint` runs it); the dead man's switch cannot be quiet."""
    outcomes = {bool(test["exp_alerts"]) for test in TESTS if test["alertname"] == name}
    assert outcomes == ({True} if name == "DeadMansSwitch" else {True, False})


def test_every_rule_file_is_rolled_out() -> None:
    """A file that the role does not name would be tested and never run."""
    named = yaml.safe_load((ROOT / "roles/prometheus/vars/main.yml").read_text())["__prometheus_rule_files"]
    shop = yaml.safe_load((ROOT / "app/platform.yml").read_text())["sample_shop_application"]["prometheus_rule_files"]
    assert (
        sorted(paths.ROLES / one for one in [*shop, *(f"prometheus/files/rules/{name}.yml" for name in named)]) == RULES
    )


@pytest.mark.parametrize("page", runbooks.PAGES, ids=lambda page: page.name)
def test_a_runbook_never_tells_to_delete_data(page: Path) -> None:
    """Not even of messages or files that look useless: they may be customers' orders, or the last copy."""
    commands = ["".join(found) for found in COMMAND.findall(page.read_text(encoding="utf-8"))]
    assert [command for command in commands if DESTROYS.search(command)] == []
