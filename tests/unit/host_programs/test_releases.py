"""Moments of a release that a lab cannot arrange. tests/system/applications/test_releases.py has the others."""

import json
from collections.abc import Mapping
from dataclasses import asdict

import pytest

from freehold_agent.etcd import UnreachableError
from freehold_agent.processes import FailedError
from freehold_agent.releases import follower, leader
from freehold_agent.releases.board import AWAIT, ORDERS, PRESENT, REPORTS, Order, Report, View


class Board:
    """An etcd whose first `failures` views fail. It writes all entries, but answers that they were there before."""

    def __init__(self, failures: int = 0) -> None:
        self.entries: dict[str, tuple[str, str]] = {}
        self.failures = failures

    def write_all(self, values: Mapping[str, Order], *_: object, **__: object) -> bool:
        assert not self.entries, "the leader waits for its own lock"
        self.entries = {key: (json.dumps(asdict(one)), "1") for key, one in values.items()}
        return False

    def view(self) -> View:
        if self.failures:
            self.failures -= 1
            raise UnreachableError("no leader")
        return View(self.entries)

    def renewed(self, *_: object) -> str:
        return "lease"

    def image(self, _: str) -> str:
        return ""

    def revoke(self, _: str) -> None:
        self.entries = {}


def test_a_leader_goes_on_if_the_answer_to_its_lock_got_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "Board", lambda _: Board())
    config = {"record": {}, "hosts": {"web": ["a"]}, "lock_seconds": 1}
    with pytest.raises(FailedError, match="web has never run"):
        leader.Leader(leader.Wish("ada", [{"web": ""}]), config, print).run()


def test_an_election_in_etcd_does_not_end_a_trial(monkeypatch: pytest.MonkeyPatch) -> None:
    board, order = Board(failures=1), Order("1")
    board.write_all({ORDERS + "web": order})
    monkeypatch.setattr(follower, "Board", lambda _: board)
    assert follower.Follower(lambda: {"host": "a", "record": {}})._is_current("web", order)


class Obeyed(Board):
    """An etcd with the host `a`, which answers each order at once. No replica becomes ready."""

    def __init__(self) -> None:
        super().__init__()
        self.entries, self.steps = {PRESENT + "a": ("", "1")}, list[str]()

    def write_all(self, values: Mapping[str, Order], *_: object, **__: object) -> bool:
        for key, order in values.items():
            name, report = key.removeprefix(ORDERS), Report(order.number, "it exits" * (order.step == AWAIT))
            self.entries[f"{REPORTS}{name}/a"] = (json.dumps(asdict(report)), "1")
            self.steps += [f"{order.step} {name}"] * bool(order.step)
        return True

    def mark_due(self, *_: object) -> None:
        pass

    def revoke(self, _: str) -> None:
        self.steps.append("go back")


def test_new_services_stop_before_anything_else_when_their_release_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    board = Obeyed()
    monkeypatch.setattr(leader, "Board", lambda _: board)
    config = {"record": {}, "hosts": {"new": ["a"], "old": ["a"]}, "prepared": [], "lock_seconds": 1}
    with pytest.raises(FailedError, match="it exits"):
        leader.Leader(leader.Wish("ada", [{"old": "a"}], started={"new": "a"}), config, print).run()
    assert board.steps[-3:] == ["await old", "abandon new", "go back"]
    board.steps.clear()
    leader.Leader(leader.Wish("ada", started={"new": "a"}, abandons=True), config, print).run()
    assert board.steps == ["abandon new", "go back"]
