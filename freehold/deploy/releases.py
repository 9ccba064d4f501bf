"""Let the hosts release images, and show their progress. No playbook runs (docs/decisions/0070-releases.md)."""

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import Any

from freehold.connect import ssh
from freehold.errors import NoAnswerError, UserError
from freehold.inventory import resolved
from freehold.running import audit
from freehold.terminal.hints import hint
from freehold.terminal.progress import Phase, notes, phase

PROGRAM = ("/usr/local/lib/freehold/replicas/releases.py", "/etc/freehold/releases.json")
# Prints who has the lock of connect/cluster_lock.py, after a mark, because a login may print other lines first.
HELD = "freehold-turn held"
TURN = f"flock --nonblock /run/freehold-turn true || {{ echo {HELD}; cat /run/freehold-turn; }}"
TURN_PAUSE_SECONDS = 2
RECONNECT = """
test -S "/run/pgbouncer/.s.PGSQL.$1" || exit 0
cd / && exec runuser -u pgbouncer -- psql --no-psqlrc --host /run/pgbouncer --port "$1" --command RECONNECT pgbouncer
"""
ASK_SECONDS = 15


class RefusedError(UserError):
    """A release has failed, and its images are not recorded."""


@dataclass(frozen=True)
class Record:
    """What the hosts know: the image of each service, and the checksum of each Compose project.

    `host` has answered, and can lead a release. It is empty if no host has the program or reaches etcd.
    """

    host: str = ""
    images: dict[str, str] = field(default_factory=dict)
    applied: dict[str, str] = field(default_factory=dict)
    stopped: list[str] = field(default_factory=list)


def _remote(command: str) -> str:
    return ssh.as_root(PROGRAM[0], command, PROGRAM[1])


def read(inventory: str) -> Record:
    """Return the record from the app host that answers first."""
    answers = ssh.ask_any(resolved.platform(inventory).log_ins("app"), _remote("show"))
    # A login may print other lines first.
    found = ((host, one.stdout.splitlines()[-1]) for host, one in answers.items() if not one.returncode)
    return next((Record(host, **json.loads(line)) for host, line in found), Record())


def no_leader(inventory: str) -> RefusedError:
    """Return the error for a record without a host."""
    return RefusedError(
        f"No app host can lead a release. Check `{hint('status', inventory=inventory)}`, and after an upgrade run "
        f"`{hint('converge', inventory=inventory)}`."
    )


def release(inventory: str, wish: Mapping[str, Any], *, host: str = "", address: str = "") -> None:
    """Release what a Wish of freehold_agent/releases/leader.py says. `address` is where users reach it.

    Raises:
        RefusedError: the hosts have gone back.
        NoAnswerError: the result is unknown.
    """
    platform = resolved.platform(inventory)
    await_playbooks(platform.log_ins("etcd"), ssh.as_root("sh", "-c", TURN))
    if not (host := host or read(inventory).host):
        raise no_leader(inventory)
    by = os.environ.get("FREEHOLD_OPERATOR") or audit.operator()

    def reconnect() -> None:
        remote = ssh.as_root("sh", "-c", RECONNECT, "sh", str(platform.ports["pgbouncer"]))
        ssh.ask_all(platform.log_ins("postgres"), remote, seconds=ASK_SECONDS)

    if not follow(ssh.command(platform.log_ins(host)[host], _remote("lead")), {**wish, "by": by}, reconnect, address):
        raise NoAnswerError(
            f"The connection to {host} has ended. The hosts finish the release, or go back. "
            f"See `{hint('history', inventory=inventory)}`."
        )


def follow(command: list[str], wish: Mapping[str, Any], reconnect: Callable[[], None], address: str = "") -> bool:
    """Start a leader and show its progress. Return False if its result is unknown; raise RefusedError if it fails.

    `reconnect` runs after each migration: PgBouncer's prepared statements fail until their connection closes.
    """
    with ExitStack() as shown:

        def begin(name: str) -> Phase:
            shown.close()
            return shown.enter_context(phase(name))

        for event, text in _events(command, wish):
            if event == "done":
                return True
            if event == "failed":
                raise RefusedError(text)
            _show(begin, reconnect, event, text, address)
    return False


def _show(begin: Callable[[str], Phase], reconnect: Callable[[], None], event: str, text: str, address: str) -> None:
    if event == "step":
        begin(text)
    elif event == "answering":
        current = begin("keep running")
        current.announce(f"the hosts run it{address and f' at {address}'}")
        current.announce(f"they go back if it exits within {text} s, also after Ctrl-C")
    elif event == "prepared":
        reconnect()
    else:
        notes.print(f"       {text}")


def _events(command: list[str], wish: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as leader:
        assert leader.stdin is not None
        assert leader.stdout is not None
        try:
            with leader.stdin:
                json.dump(wish, leader.stdin)
            for line in (one for one in leader.stdout if one.startswith('{"event"')):
                found = json.loads(line)
                yield found["event"], found["text"]
        finally:
            leader.terminate()


def await_playbooks(log_ins: Mapping[str, list[str]], remote: str) -> None:
    """Wait while a playbook changes the hosts. An update may have one of them drained. `remote` prints as TURN does."""
    said, began = "", time.monotonic()
    while True:
        answers = ssh.ask_any(log_ins, remote)
        printed = next((one.stdout for one in answers.values() if not one.returncode), "")
        if not (holder := printed.partition(HELD)[2].strip()):
            return
        # This command's own playbook needs a moment to free its lock.
        if is_long := time.monotonic() > began + TURN_PAUSE_SECONDS:
            if holder != said:
                notes.print(f"Waiting for {holder}.")
            said = holder
        time.sleep(TURN_PAUSE_SECONDS if is_long else 0.1)
