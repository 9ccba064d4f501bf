"""Which services fail a command."""

import json
from pathlib import Path

import pytest

from freehold.errors import UserError
from freehold.operations.platform.broken import Broken


def reported(*names: str, unprepared: tuple[str, ...] = ()) -> Broken:
    """Return the result of a playbook that went on without these services. An operator has stopped `staging`."""
    report = {"broken": {name: f"reason of {name}" for name in names}, "unprepared": unprepared, "stopped": ["staging"]}
    with (broken := Broken()).noted() as variables:
        Path(variables["service_report"]).write_text(json.dumps(report), "utf-8")
    return broken


def test_a_stopped_service_is_named_and_fails_nothing(capsys: pytest.CaptureFixture[str]) -> None:
    reported("staging").report()
    assert capsys.readouterr() == ("", "reason of staging\n")
    with pytest.raises(UserError, match=r"have failed: web\.$"):
        reported("staging", "web").report()


def test_a_failed_migration_counts_also_for_a_stopped_service() -> None:
    with pytest.raises(UserError, match=r"have failed: staging\.$"):
        reported("staging", unprepared=("staging",)).report()
