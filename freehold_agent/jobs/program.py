#!/usr/bin/python3
"""Run single commands of services, for people and for timers (docs/deploy/jobs.md).

jobs.py run SERVICE COMMAND...    run a command as the owner
jobs.py due SERVICE SCHEDULE      run a schedule, unless another host does
jobs.py now SERVICE SCHEDULE      run a schedule outside of its times, and show its output
jobs.py list SERVICE              print the last run of each schedule as JSON
jobs.py wait SECONDS              wait until no command runs on this host, or until the time is up
"""

from __future__ import annotations

import glob
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, TypeVar

from ..etcd import UnreachableError
from ..processes import FailedError, exit_on
from ..services.stopped import is_stopped
from ..waiting import retried, wait_while
from .container import ON_EVENT, Container
from .record import BEAT_SECONDS, INTERRUPTED, RUNNING, SILENCE_SECONDS, WORKED, Run, Runs

CONFIG = Path("/etc/freehold/replicas.json")
FIRST_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 5, 300
T = TypeVar("T")


def _config() -> dict[str, Any]:
    return dict(json.loads(CONFIG.read_bytes()))


def _say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def _recorded(ask: Callable[[Runs], T], seconds: float = 0) -> T:
    """Return an answer of etcd, which may be electing a leader. The password can change during a long run."""

    def once() -> T:
        with closing(Runs(_config()["runs"])) as runs:
            return ask(runs)

    return retried(once, seconds, 1, despite=UnreachableError)


class Schedule:
    """One run of a schedule, with its retries."""

    def __init__(self, service: str, name: str, *, is_shown: bool = False) -> None:
        known = {one["name"]: one for one in _config()["schedules"][service]}
        if name not in known:
            raise FailedError(f"{service} has no schedule {name} on its hosts. It has: {', '.join(known) or 'none'}.")
        self._service, self._entry, self._key = service, known[name], f"{service}/{name}"
        self._is_shown = is_shown
        self._mine = Run()

    def is_due(self, minute: int) -> bool:
        """Return whether this is one of its times. The timer of a host that was paused fires late."""
        ask = ["systemd-analyze", "calendar", f"--base-time=@{minute - 1}", *self._entry["events"]]
        following = subprocess.check_output(ask, text=True, env={**os.environ, "TZ": "UTC"})
        return time.strftime("%Y-%m-%d %H:%M:00 UTC", time.gmtime(minute)) in following

    def run(self, due: float) -> bool:
        """Return whether this host got the run, and the command worked."""
        host = _config()["host"]
        self._mine = _recorded(lambda runs: runs.claim(self._key, due, host), SILENCE_SECONDS)
        if (self._mine.due, self._mine.host, self._mine.state) != (due, host, RUNNING):
            if self._mine.due != due:
                _say(f"{self._key} does not start, because {self._mine.host} has another run of it.")
            return False
        state = INTERRUPTED
        try:
            state = self._attempts()
        finally:
            _recorded(lambda runs: runs.report(self._key, self._mine, state), SILENCE_SECONDS)
        return state == WORKED

    def _attempts(self) -> str:
        state = self._attempt(1)
        for retry in range(self._entry["retries"]):
            if state == WORKED:
                break
            again = time.monotonic() + min(FIRST_PAUSE_SECONDS * 2**retry, MAX_PAUSE_SECONDS)
            while (left := again - time.monotonic()) > 0:
                time.sleep(min(left, BEAT_SECONDS))
                self._beat()
            state = self._attempt(retry + 2)
        return state

    def _attempt(self, number: int) -> str:
        container = Container.of(self._service, "user", _config()["registry"])
        # Hosts remove images that no container uses. Getting one again is not the command's time.
        image = f"{container.registry}/{container.image}"
        if subprocess.call(["podman", "image", "exists", image]):
            with subprocess.Popen(
                ["timeout", "10m", "podman", "pull", "--quiet", image], stdout=subprocess.DEVNULL
            ) as pull:
                self._wait(pull)
        began, limit = time.monotonic(), self._entry["timeout_seconds"]
        options = [f"--property=RuntimeMaxSec={limit}", *["--pipe"] * (self._is_shown or container.is_task)]
        podman, stdin = (["--interactive"], subprocess.PIPE) if container.is_task else ([], None)
        with container.running(self._entry["name"], self._entry["command"], options, podman, stdin=stdin) as process:
            if process.stdin:
                when = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self._mine.due))
                with suppress(BrokenPipeError), process.stdin as event:
                    event.write(json.dumps({"source": "schedule", "id": when, "attempt": number}).encode() + b"\n")
            self._wait(process)
        seconds = time.monotonic() - began
        failure = "timed out" if seconds >= limit else f"failed with status {process.returncode}"
        state = failure if process.returncode else WORKED
        _say(f"{self._key} {state} after {seconds:.1f} s")
        return state

    def _wait(self, process: subprocess.Popen[bytes]) -> None:
        while process.returncode is None:
            try:
                process.wait(BEAT_SECONDS)
            except subprocess.TimeoutExpired:
                self._beat()

    def _beat(self) -> None:
        with suppress(UnreachableError):  # the command may not need what this host cannot reach
            if not _recorded(lambda runs: runs.report(self._key, self._mine, self._mine.state)):
                raise FailedError(f"{self._key} stops here, because another host has begun the next run.")


def run(service: str, *command: str) -> int:
    """Run a command with this program's input and output, and return its status."""
    is_person = sys.stdin.isatty()
    systemd = ["--pty", "--background="] if is_person else ["--pipe"]
    container = Container.of(service, "owner", _config()["registry"])
    with container.running("run", command, systemd, ["--interactive", *["--tty"] * is_person]) as process:
        return process.wait()


def due(service: str, name: str) -> int:
    """Run a schedule for its timer. A failed command is no fault of this host, and only shows in the record."""
    # Not TRIGGER_TIMER_REALTIME_USEC: systemd 257 repeats its first value until the next reload.
    schedule, minute = Schedule(service, name), int(time.time()) // 60 * 60
    if is_stopped(service):
        _say(f"{service}/{name} does not start, because {service} is stopped.")
    elif schedule.is_due(minute):
        schedule.run(minute)
    else:
        _say(f"{service}/{name} does not start, because this minute is not one of its times.")
    return 0


def now(service: str, name: str) -> int:
    """Run a schedule for a person."""
    return 0 if Schedule(service, name, is_shown=True).run(time.time()) else 1


def listed(service: str) -> int:
    """Print the last runs."""
    names = [one["name"] for one in _config()["schedules"].get(service, [])]
    runs = _recorded(Runs.all) if names else {}
    last = {name: runs.get(f"{service}/{name}", Run()) for name in names}
    shown = {
        name: {"due": one.due, "host": one.host, "result": one.result, "failed": one.has_failed}
        for name, one in last.items()
    }
    print(json.dumps(shown))
    return 0


def _commands() -> list[str]:
    """Return the units of running commands. The runner of a task ends its containers itself."""
    found = glob.glob("invocation:svc-*.*.service", root_dir="/run/systemd/units")
    return [name.partition(":")[2] for name in found if f".{ON_EVENT}." not in name]


def wait(seconds: str) -> int:
    """Give running commands time to end, then stop them."""
    if units := wait_while(_commands, float(seconds), 1):
        # As patterns, because a unit that has just ended is no error then.
        subprocess.run(["systemctl", "stop", *(f"{unit}*" for unit in units)], check=True)
        print("stopped", *units)
    return 0


def main(action: str, *arguments: str) -> int:
    """Do an action, and return the exit status."""
    os.umask(0o022)  # containers read the authorities that this program collects
    exit_on(signal.SIGTERM, signal.SIGHUP, signal.SIGINT)
    actions: dict[str, Callable[..., int]] = {"run": run, "due": due, "now": now, "list": listed, "wait": wait}
    try:
        return actions[action](*arguments)
    except FailedError as error:
        _say(str(error))
    except UnreachableError as error:
        _say(f"etcd does not answer: {error}")
    return 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
