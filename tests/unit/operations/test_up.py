"""How `up` tests what it has built."""

from pathlib import Path

import pytest

from freehold import paths
from freehold.errors import UserError
from freehold.operations.monitoring import status
from freehold.operations.platform import up
from freehold.terminal.progress import Phase
from tests.unit.operations.test_failing_services import WEB, host


def test_the_user_s_options_of_pytest_do_not_reach_the_smoke_tests(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "tests/smoke").mkdir(parents=True)
    (tmp_path / "tests/smoke/test_site.py").write_text("def test_it(): ...\n", "utf-8")
    monkeypatch.setattr(paths, "SOURCES", tmp_path)
    monkeypatch.setenv("PYTEST_ADDOPTS", "--of-my-own-plugin")
    monkeypatch.setenv("PYTEST_PLUGINS", "my_own_plugin")
    (run := up.Run("production", 0)).state = tmp_path
    up._smoke(run, Phase("smoke"))
    assert "1 passed" in run.log("smoke").read_text("utf-8")


def test_it_waits_for_services_and_not_for_schedules(monkeypatch: pytest.MonkeyPatch) -> None:
    problems = status.service_problems(WEB, {"node1": host(0, 0, failed=("report",))}, {"node1": 0}, {})
    monkeypatch.setattr(up, "_problems", lambda _: problems)
    monkeypatch.setattr(up, "HEALTHY_SECONDS", -1)
    with pytest.raises(UserError, match=r"^wrong: notes-web has no replica that runs$"):
        up._healthy(up.Run("production", 0), Phase("smoke"))
    del problems[0]
    up._healthy(up.Run("production", 0), Phase("smoke"))
