"""What the summary at the end of `make test` tells: of CI's output people are shown the end alone."""

import os
import subprocess
import sys
import threading
import time
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import pytest

from freehold.dev import checks, testing
from freehold.terminal.progress import Phase
from tests import ROOT
from tests.support import deadline

PLAYBOOK = """
TASK [etcd : Have the users] ***
ok: [data1]

TASK [etcd : Wait for the members] ***
fatal: [data2]: FAILED! =>
    msg: no leader after 30 s

PLAY RECAP ***
data2 : ok=1 changed=0 unreachable=0 failed=1 skipped=0
"""


@pytest.fixture(autouse=True)
def _logs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checks, "LOGS", tmp_path)


def complaint(script: str) -> str:
    """Return what the summary says of a command that failed."""
    result = checks.Check("it", ["sh", "-c", script]).run(Phase("test"))
    assert (result.passed, result.failed) == (0, 1)
    [(name, said)] = result.complaints
    assert name == "it"
    return said


def test_a_playbook_that_failed_is_told_with_its_task_and_its_message() -> None:
    """Its recap, which comes last, says neither."""
    said = complaint(f"cat <<'EOF'\n{PLAYBOOK}\nEOF\nexit 2")
    assert said.strip().startswith("TASK [etcd : Wait for the members]")
    assert "no leader after 30 s" in said


def test_any_other_command_that_failed_is_told_with_its_last_words() -> None:
    """A linter, for one, has its count there."""
    assert complaint("seq 1000; echo 3 violations; exit 1").endswith("3 violations\n")


def test_a_command_that_failed_without_a_word_is_a_failure_too() -> None:
    """It is not taken for one that passed."""
    assert complaint("exit 1") == "It said nothing."


def test_a_test_that_failed_with_a_playbook_is_told_with_the_task(tmp_path: Path) -> None:
    """The start of the playbook's output names tasks that went well."""
    file = tmp_path / "test_it.py"
    file.write_text(f"def test_it():\n    assert False, {PLAYBOOK!r}\n", encoding="utf-8")
    [(_, said)] = checks.pytest("it", [str(file)]).run(Phase("test")).complaints
    assert said.strip().startswith("TASK [etcd : Wait for the members]")


def test_a_command_that_ended_well_has_passed() -> None:
    """And leaves nothing to tell of."""
    result = checks.Check("it", ["true"]).run(Phase("test"))
    assert (result.passed, result.failed, result.complaints) == (1, 0, [])


def test_a_patient_command_lets_all_others_go_first() -> None:
    """As linters beside servers whose answers are timed."""
    assert checks.Check("it", ["sh", "-c", "[ $(nice) = 19 ]"], is_patient=True).run(Phase("test")).passed == 1


def test_linters_run_during_all_tiers_and_no_other_lab_during_the_system(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Here the installation starts during the app's tests and outlasts the roles. The linters outlast everything."""
    begun = {name: threading.Event() for name in testing.TIERS | testing.AHEAD}
    waits_for = {"app": "server", "server": "roles", "lint": "system"}
    ended: list[str] = []

    def tier(name: str, _current: Phase, **_only: str) -> checks.Result:
        begun[name].set()
        assert begun[waits_for.get(name, name)].wait(60)
        if name == "server":
            assert not begun["system"].wait(1)
        ended.append(name)
        return checks.Result(passed=1)

    for tiers in (testing.TIERS, testing.AHEAD):
        for name in tiers:
            monkeypatch.setitem(tiers, name, partial(tier, name))
    monkeypatch.setattr(testing, "roles", partial(tier, "roles"))
    monkeypatch.delenv("FREEHOLD_FULL", raising=False)
    assert testing.run(testing.TIERS)
    assert [name for name in ended if name not in {"lint", "server"}] == ["images", "app", "roles", "system"]
    assert "6 passed, 0 failed, 0 skipped" in capsys.readouterr().out


@pytest.mark.parametrize("is_terminal", [True, False])
@pytest.mark.parametrize("role", ["", "etcd"])
def test_the_installation_on_a_server_belongs_to_all_roles_and_not_to_one(
    monkeypatch: pytest.MonkeyPatch, role: str, is_terminal: bool
) -> None:
    monkeypatch.setattr(testing, "notes", SimpleNamespace(is_terminal=is_terminal))
    monkeypatch.delenv("FREEHOLD_FULL", raising=False)
    names = [name for lane in testing._lanes(["roles"], role) for name in lane]
    assert (names.count("roles"), names.count("server")) == (1, 0 if role else 1)


def test_a_tier_whose_other_is_not_asked_for_runs_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    """In the order in which they were asked for."""
    ran: list[str] = []

    def tier(name: str, _current: Phase) -> checks.Result:
        ran.append(name)
        return checks.Result(passed=1)

    for name in ("lint", "system"):
        monkeypatch.setitem(testing.TIERS, name, partial(tier, name))
    assert testing.run(["lint", "system"])
    assert ran == ["lint", "system"]


def test_a_tier_that_breaks_fails_the_whole(monkeypatch: pytest.MonkeyPatch) -> None:
    """And the next one still runs."""
    ran: list[str] = []

    def broken(_current: Phase) -> checks.Result:
        raise OSError("no space left")

    def whole(_current: Phase) -> checks.Result:
        ran.append("app")
        return checks.Result(passed=1)

    monkeypatch.setitem(testing.TIERS, "lint", broken)
    monkeypatch.setitem(testing.TIERS, "app", whole)
    assert not testing.run(["lint", "app"])
    assert ran == ["app"]


ENDS = """
import signal, sys
from pathlib import Path
from freehold import cli
from freehold.terminal.progress import Phase
from freehold.dev import checks

signal.signal(signal.SIGTERM, cli._end)
checks.LOGS = Path(sys.argv[1])
scripts = [f"echo $$ > {sys.argv[1]}/{number}; exec sleep 60" for number in range(4)]
wanted = [checks.Check(f"check {number}", ["sh", "-c", script]) for number, script in enumerate(scripts)]
checks.run_checks(wanted, Phase("test"))
"""


def test_a_run_that_is_ended_leaves_no_command_behind_and_begins_none(tmp_path: Path) -> None:
    """Neither those under way in other threads nor those that wait for them."""
    with subprocess.Popen([sys.executable, "-c", ENDS, str(tmp_path)], cwd=ROOT) as run:
        for _ in range(600):
            if all((tmp_path / name).exists() and (tmp_path / name).read_text() for name in "01"):
                break
            time.sleep(0.1)
        started = [int((tmp_path / name).read_text()) for name in "01"]
        run.terminate()
        assert run.wait(60) == 143
    assert sorted(path.name for path in tmp_path.iterdir() if not path.suffix) == ["0", "1"]
    assert [number for number in started if Path(f"/proc/{number}").exists()] == []


def test_a_slow_machine_starts_no_further_role() -> None:
    """The summary names those that were left out, and what runs them."""
    first = checks.Check("role first", ["sleep", "1"]), {"edge1"}
    second = checks.Check("role second", ["false"]), {"edge1"}
    result = testing._run_apart([first, second], Phase("test"), until=time.time() + 0.9)
    assert (result.passed, result.failed) == (1, 0)
    assert result.skipped == [("role second", f"{deadline.TOO_SLOW}: make test-full PART=roles")]


@pytest.mark.parametrize(("until", "outcome"), [(0, "1 skipped"), ("inf", "1 passed")])
def test_a_slow_machine_starts_no_further_test_of_the_system(until: object, outcome: str) -> None:
    """Any test that uses the fixtures of tests/conftest.py shows it."""
    test = "tests/unit/dev/test_testing.py::test_a_command_that_ended_well_has_passed"
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", test]
    done = subprocess.run(
        command,
        capture_output=True,
        text=True,
        check=False,
        cwd=ROOT,
        env=os.environ | {deadline.UNTIL: str(until)},
    )
    assert outcome in done.stdout, done.stdout + done.stderr


SLOW_TESTS = """
import os, time
import pytest
from tests.support import deadline

deadline.HANGING_SECONDS, deadline.AGAIN_SECONDS = {hanging}, 0.2

@pytest.fixture
def slow_to_clean():
    os.environ["FREEHOLD_TESTS_UNTIL"] = os.environ["FREEHOLD_TESTS_END"] = str(time.time() + 1)
    yield
    time.sleep(600)

def test_quick():
    pass

def test_slow(slow_to_clean):
    try:
        time.sleep(600)
    finally:
        time.sleep(600)

def test_next():
    assert False
"""


@pytest.mark.parametrize(("hanging", "said"), [(600, "interrupted after"), (0, "still not finished after")])
def test_a_test_of_the_system_is_interrupted_at_the_end(tmp_path: Path, hanging: float, said: str) -> None:
    """It fails if it has had its time. The results of the others stay."""
    file = tmp_path / "test_it.py"
    file.write_text(SLOW_TESTS.format(hanging=hanging), encoding="utf-8")
    started = time.monotonic()
    result = checks.pytest("it", ["-p", "tests.support.deadline", str(file)]).run(Phase("test"))
    assert time.monotonic() - started < 600
    assert (result.passed, bool(result.failed)) == (1, hanging == 0)
    [slow, *_] = [text for name, text in result.complaints + result.skipped if name.endswith("test_slow")]
    assert said in slow
    assert [text for name, text in result.skipped if name.endswith("test_next")] == [deadline.LEFT_OUT]


def test_scenarios_are_kept_apart_by_the_hosts_of_their_own_lab() -> None:
    """In the default lab all groups share their hosts, so no two scenarios would run at the same time."""
    env = {**os.environ, "FREEHOLD_LAB": "never-created", "FREEHOLD_LAYOUT": "nine"}
    groups = testing._groups(env)
    hosts = {role: testing._scenario(role, env, groups)[1] for role in ("base", "haproxy", "valkey")}
    assert hosts == {"base": {"edge1", "edge2"}, "haproxy": {"edge1", "edge2"}, "valkey": {"data1", "data2", "data3"}}


def test_the_summary_has_one_line_for_each_suite_that_was_left_out(capsys: pytest.CaptureFixture[str]) -> None:
    """Tests that `make test` should have run are named apart from those."""
    skipped = [(f"test_{n}", f"takes {n} minutes: make test-full PART=edge-network") for n in range(300)]
    skipped += [("role waf", "optional: make test-full PART=roles"), ("test_git", "needs Git")]
    skipped += [("test_late", deadline.LEFT_OUT), ("test_later", deadline.LEFT_OUT)]
    assert checks.summarise([(checks.Result(passed=1, skipped=skipped), "a tier")], ["upgrade", "components"])
    assert capsys.readouterr().out.splitlines()[2:] == [
        "left out: make test-full PART=components",
        "left out: make test-full PART=traffic",
        "left out: make test-full PART=upgrade",
        "skipped: test_git: needs Git",
        f"skipped: test_late and 1 more: {deadline.LEFT_OUT}",
        "1 passed, 0 failed, 304 skipped",
    ]
