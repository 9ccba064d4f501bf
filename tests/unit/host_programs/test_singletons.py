"""Moments in the life of a singleton that a lab cannot arrange. tests/system/services/test_calls.py has the others."""

import itertools
import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from freehold_agent.processes import FailedError
from freehold_agent.services import host
from freehold_agent.singletons import program, progress
from freehold_agent.singletons.locks import Lock

UNIT = "svc-solo@1.service"


class Machine:
    """A host with the singleton `solo`. To the keeper, it is systemd, the host proxy and etcd."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.unit = folder, folder / "svc-solo@.container"
        self.locks: dict[str, Lock] = {}
        self.running: set[str] = set()
        self.is_drained, self.failures = True, 0
        self.while_taking: Callable[[], None] = lambda: None
        (folder / "solo").mkdir()
        (folder / "solo/standby").touch()
        self.unit.write_text(f"[Unit]\nConditionPathExists={host.LOCKS}/solo\n", "utf-8")

    def configure(self, *kinds: str) -> Path:
        service = {"name": "solo", "network": "10.89.1", "port": 80, "health": "", "drain_seconds": 0}
        listed = [{"service": service | {"kind": kind}, "hosts": ["a", "b"]} for kind in kinds]
        file = self.folder / "singletons.json"
        file.write_text(json.dumps({"host": "a", "record": {}, "socket": "", "singletons": listed}), "utf-8")
        return file

    def run(self, *words: str, **_: object) -> str:
        if words[1] == "start":
            self.running.add(words[-1])
        elif words[1] == "stop":
            self.running.clear()
        return "\n\n".join(f"Id={unit}\nActiveState=active" for unit in list(self.running))

    def undrain(self, *_: object) -> None:
        if self.failures:
            self.failures -= 1
            raise FailedError("the host proxy does not answer")
        self.is_drained = False

    def serving(self, _: object) -> bool:
        return not self.is_drained

    def renewed(self, *_: object) -> str:
        return "lease"

    def all(self) -> dict[str, Lock]:
        return dict(self.locks)

    def take(self, name: str, _: object, holder: str, lease: str, *, is_ready: bool = False) -> bool:
        self.while_taking()
        self.locks[name] = Lock(holder, is_ready, lease, "1")
        return True

    def release(self, name: str, _: object) -> None:
        del self.locks[name]


class PausedError(Exception):
    """Ends the loop of the keeper."""


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    (locks := tmp_path / "locks").mkdir()
    for module in (host, program):
        monkeypatch.setattr(module, "LOCKS", locks)
        monkeypatch.setattr(module, "SINGLE_STARTS", tmp_path / "single")
    host.SINGLE_STARTS.mkdir()
    one = Machine(tmp_path)
    for module in (host, program):
        monkeypatch.setattr(module, "run", one.run)
    for name in ("HOME", "QUADLETS"):
        monkeypatch.setattr(host, name, str(tmp_path))
    for name in ("Locks", "HostProxy"):
        monkeypatch.setattr(program, name, lambda *_: one)
    monkeypatch.setattr(host, "replica_cgroups", lambda _: {1: ""} if one.running else {})
    monkeypatch.setattr(host, "LOCK", str(tmp_path / "lock"))
    monkeypatch.delenv("NOTIFY_SOCKET", raising=False)
    return one


def has_ended(keeper: program.Keeper, rounds: int = 3) -> bool:
    """Let the keeper make up to so many rounds, and return whether it has ended by itself."""
    left = iter(range(rounds))

    def pause(_: float) -> None:
        time.sleep(0.01)
        if next(left, None) is None:
            raise PausedError

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(program, "time", SimpleNamespace(monotonic=time.monotonic, sleep=pause))
        try:
            keeper.run()
        except PausedError:
            return False
    return True


def test_a_worker_whose_lock_arrives_with_the_signal_to_end_is_given_away(machine: Machine) -> None:
    """An upgrade restarts the program on all hosts at once. systemd would wait an hour for this one."""
    keeper = program.Keeper(machine.configure("worker"))
    machine.while_taking = keeper.end
    assert has_ended(keeper, rounds=300)
    assert (machine.running, machine.locks) == (set(), {})


def test_a_replica_gets_requests_although_the_host_proxy_was_busy_at_its_start(machine: Machine) -> None:
    """It is still drained from the last time that it ran on this host."""
    machine.failures = 1
    assert not has_ended(program.Keeper(machine.configure("web")))
    assert (machine.running, machine.locks["solo"].is_ready) == ({UNIT}, True)


@pytest.mark.parametrize("unit", [None, "[Unit]\n"], ids=["removed", "no singleton"])
def test_a_worker_keeps_its_lock_until_a_converge_changes_its_unit(machine: Machine, unit: str | None) -> None:
    """A deploy of another service writes the configuration one host at a time, and stops no removed service."""
    keeper = program.Keeper(machine.configure("worker"))
    assert not has_ended(keeper)
    machine.configure()
    assert not has_ended(keeper)
    assert (machine.running, list(machine.locks), program.held_workers()) == ({UNIT}, ["solo"], ["solo"])
    machine.unit.unlink()
    if unit:
        machine.unit.write_text(unit, "utf-8")
    assert not has_ended(keeper)
    assert (machine.running, machine.locks, program.held_workers()) == ({UNIT}, {}, [])


@pytest.mark.parametrize(("containers", "stays"), [("same", True), ("new each time", False), ("none", False)])
def test_it_leaves_a_host_where_it_does_not_keep_running(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, containers: str, stays: bool
) -> None:
    found: dict[str, Iterator[list[str]]] = {"same": itertools.repeat(["a"]), "none": itertools.repeat([])}
    listed = found.get(containers) or ([str(number)] for number in itertools.count())
    monkeypatch.setattr(progress, "glob", SimpleNamespace(escape=str, glob=lambda _: next(listed)))
    monkeypatch.setattr(progress, "STEADY_SECONDS", 0.001)
    monkeypatch.setattr(progress, "STUCK_SECONDS", 0.5)
    assert not has_ended(program.Keeper(machine.configure("worker")), rounds=100)
    assert (bool(machine.running), bool(machine.locks)) == (stays, stays)


def test_it_gets_a_single_start_on_a_host_that_it_has_left_for_that_reason(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    """tests/integration/containers shows that systemd then does not start it again."""
    monkeypatch.setattr(progress, "STUCK_SECONDS", 0.05)
    monkeypatch.setattr(progress, "glob", SimpleNamespace(escape=str, glob=lambda _: []))
    monkeypatch.setattr(program, "LEFT_DELAY_SECONDS", 0)
    single: list[bool] = []
    monkeypatch.setattr(program.Keeper, "_start", lambda *_: single.append((host.SINGLE_STARTS / "solo").exists()))
    assert not has_ended(program.Keeper(machine.configure("worker")), rounds=40)
    assert (single[0], single[-1]) == (False, True)
