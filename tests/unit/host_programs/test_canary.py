"""The verdict on a canary host, for given counters. tests/integration/containers/test_canary.py has a real HAProxy."""

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest

from freehold_agent.processes import FailedError
from freehold_agent.releases import canary

SECONDS = 10
Trouble = Callable[[int], dict[str, int]]
Patch = pytest.MonkeyPatch


class Trial(canary.Canary):
    """On two edges, two hosts get 20 requests a second each. `trouble` has what the edge `a` also sees in a second."""

    def __init__(self, monkeypatch: Patch, trouble: Trouble) -> None:
        super().__init__({"edges": {"a": "", "b": ""}}, ["shop"], "new", lambda: None)
        self.now, self._trouble = 0, trouble
        monkeypatch.setattr(canary, "time", SimpleNamespace(monotonic=lambda: self.now, sleep=self._sleep))

    def _sleep(self, seconds: float) -> None:
        self.now += round(seconds)

    def _ask_one(self, edge: str, since: float | None) -> dict[str, Any]:
        seen = [self._trouble(second) if edge == "a" else {} for second in range(self.now)]
        errors, retries, reloads = (sum(one.get(key, 0) for one in seen) for key in ("errors", "retries", "reloads"))
        others = {"requests": 20 * self.now, "failed": 0, "errors": 0}
        host = {"requests": 20 * self.now + errors + retries, "failed": errors + retries, "errors": errors}
        times = [] if since is None else [one.get("ms", 10) for one in seen[int(since) :]] * 20
        return {"now": self.now, "process": reloads, "counts": [host, others], "times": [times, [10] * len(times)]}

    def run(self) -> None:
        self.judge([50], SECONDS, print)


@pytest.mark.parametrize("pause", [{"retries": 6}, {"ms": 400}, {"reloads": 1}], ids=str)
@pytest.mark.parametrize("seconds", [{0}, {1, 4}])
def test_a_comparison_is_repeated_after_a_pause(monkeypatch: Patch, pause: dict[str, int], seconds: set[int]) -> None:
    """One pause, such as a slow write to a disk, hits all requests that are under way. No user got an error."""
    (trial := Trial(monkeypatch, lambda second: pause if second in seconds else {})).run()
    assert SECONDS < trial.now <= 2 * SECONDS


@pytest.mark.parametrize(("fault", "said"), [({"retries": 6}, "requests failed"), ({"ms": 400}, "responses took")])
def test_a_host_that_stays_worse_on_one_edge_fails(monkeypatch: Patch, fault: dict[str, int], said: str) -> None:
    """Also if users notice nothing yet."""
    with pytest.raises(FailedError, match=f"{said}.*counted by a"):
        Trial(monkeypatch, lambda _: fault).run()


def test_errors_that_users_get_end_the_trial_at_once(monkeypatch: Patch) -> None:
    trial = Trial(monkeypatch, lambda second: {"errors": 6} if second == 0 else {})
    with pytest.raises(FailedError, match="6 of 46 requests failed"):
        trial.run()
    assert trial.now == canary.POLL_SECONDS


def test_too_few_requests_prove_nothing(monkeypatch: Patch) -> None:
    with pytest.raises(FailedError, match="got 80 requests, but a comparison needs 100"):
        Trial(monkeypatch, lambda _: {}).judge([50], 2, print)
