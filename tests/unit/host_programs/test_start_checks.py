"""How a host waits for a replica with a `start_check`. tests/integration/containers runs the checks."""

import threading
from pathlib import Path

import pytest

from freehold.model.services import read_services
from freehold_agent.checks.program import pause
from freehold_agent.processes import FailedError
from freehold_agent.services import host, proxy, readiness, start_check
from tests.support import plugins

DB = host.Service("db", "worker", "127.0.0", 1, 0, "", 0, "", pre_deploy=False)
ENTRY = {"name": "db", "image": "a", "number": 1}


class Running(host.Units):
    """A replica that has run for 100 s after some restarts, without systemd."""

    restarts = 0

    def running_seconds(self, unit: str) -> float:
        return 100

    def exits(self, unit: str) -> int:
        return self.restarts

    def hurry(self, unit: str) -> None:
        self.restarts = 0

    def journal(self, *units: str) -> str:
        return ""


@pytest.fixture
def result(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(start_check, "RESULTS", tmp_path)
    (file := start_check.result_file("db", 1)).parent.mkdir()
    return file


def wait(units: Running | None = None) -> None:
    readiness.wait_ready(units or Running(), proxy.HostProxy("unused"), DB, 1, 0)


def test_a_replica_that_runs_is_ready_only_when_its_check_has_passed(result: Path) -> None:
    with pytest.raises(FailedError, match="has not ended yet"):
        wait()
    result.write_text("its health check ends with status 1", "utf-8")
    with pytest.raises(FailedError, match="ends with status 1"):
        wait()
    result.write_text("", "utf-8")
    wait()


def test_a_database_that_sets_up_its_volume_is_awaited_beyond_its_time(result: Path) -> None:
    result.write_text(start_check.SETTING_UP, "utf-8")
    (later := threading.Timer(0.5, result.write_text, ["", "utf-8"])).start()
    wait()
    later.join()


def test_waiting_for_a_replica_ends_its_back_off(result: Path) -> None:
    result.touch()
    units = Running()
    units.restarts = 12
    wait(units)
    assert units.restarts == 0


def test_a_check_that_never_passes_runs_once_a_minute() -> None:
    assert [pause(seconds) for seconds in (0, 10, 100, 600, 86400)] == [1, 1, 10, 60, 60]


@pytest.mark.parametrize(
    ("keys", "cause"),
    [
        ({"start_check": {}}, "must have either"),
        ({"start_check": {"command": ["a"], "of_image": True}}, "must have either"),
        ({"start_check": {"command": "ping -phunter2"}}, "must be a list of texts"),
        ({"start_check": {"listens": True}, "kind": "job"}, "has no effect"),
        ({"start_check": {"listens": True}, "kind": "task"}, "has no effect"),
        ({"writable": ["/a:0"]}, "must list folders"),
        ({"writable": ["/a/:8"], "volumes": ["a:/a"]}, "already a volume"),
    ],
)
def test_wrong_values_are_refused(keys: dict[str, object], cause: str) -> None:
    said = " ".join(one.message for one in read_services([ENTRY | keys])[1])
    assert cause in said
    assert "hunter2" not in said


def test_modules_do_not_get_the_command() -> None:
    files, services = plugins.load("filter/service_files"), plugins.load("filter/services")
    (given,) = services.complete_services([ENTRY | {"start_check": {"command": ["ping", "-phunter2"]}}], {})
    assert "hunter2" not in str(files.without_contents(given))


def test_a_new_job_starts_after_a_database_that_a_failed_deploy_has_recorded() -> None:
    after = {"owner": [], "db": ["owner"], "migrate": ["db"], "other": []}
    entries = [{"name": name, "after": names} for name, names in after.items()]
    waves = plugins.load("filter/services").start_waves(entries, ["migrate"], with_awaited=True)
    assert waves == [["owner"], ["db"], ["migrate"]]
