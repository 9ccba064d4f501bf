#!/usr/bin/python3 -I
"""Run the command of a deploy key (docs/decisions/0071-deploy-keys.md).

The arguments are the file with the settings and the key's name, which authorized_keys sets, and what the client sent:

machine    greet with this host's architecture
show       print what the key may release
images     take images into the key's repository
turn       print whether a playbook changes the hosts
release    lead the release that standard input has
migrated   let PgBouncer forget its prepared statements
"""

from __future__ import annotations

import fcntl
import json
import os
import platform
import signal
import subprocess
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..images import program as images
from ..images import session
from ..processes import FailedError, run
from . import wishes
from .uploads import KeyRegistry, Repository

# A job keeps its sessions open while it builds.
LONG_SECONDS, SHORT_SECONDS = 2 * 3600, 60
MAX_COMMANDS = 8
MAX_WISH_BYTES = 1 << 16


@dataclass(frozen=True)
class Key:
    """A key that has logged in. `file` has the `settings`."""

    name: str
    file: Path
    settings: Mapping[str, Any]

    @property
    def rights(self) -> Mapping[str, Any]:
        """Its entry in the settings."""
        return dict(self.settings["keys"][self.name])

    def require_valid(self) -> None:
        """End the program if the key was revoked or replaced since its login."""
        now = _keys(self.file).get(self.name, {})
        if now.get("public_key") != self.rights["public_key"]:
            sys.exit(f"The key {self.name} is revoked.")

    def machine(self) -> None:
        """Greet."""
        print(json.dumps({"freehold": 1, "machine": platform.machine()}))

    def _releases(self, command: str) -> list[str]:
        program, config = self.settings["releases"]
        if not os.path.exists(config):
            raise FailedError("This host cannot lead a release. An operator must run `freehold converge`.")
        return [program, command, config]

    def _view(self) -> dict[str, Any]:
        try:
            record = run(*self._releases("show"))
        except FailedError as error:
            raise FailedError(str(error).rpartition("\n")[2]) from None
        return wishes.view(self.rights, json.loads(record))

    def show(self) -> None:
        """Print its part of the record."""
        print(json.dumps(self._view()))

    def release(self) -> None:
        """Lead a release. Like the leader, this goes on when the job is gone."""
        try:
            asked = json.loads(sys.stdin.buffer.read(MAX_WISH_BYTES))
        except (ValueError, RecursionError):
            raise FailedError(f"A release must be JSON of at most {MAX_WISH_BYTES} bytes.") from None
        self.require_valid()
        wish = wishes.wish(self.name, self._view(), asked)
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        command, text = self._releases("lead"), json.dumps(wish).encode()
        try:
            sys.exit(subprocess.run(command, input=text, check=False, timeout=LONG_SECONDS).returncode)
        except subprocess.TimeoutExpired:
            raise FailedError(f"The release has not ended within {LONG_SECONDS} s. The hosts go back.") from None

    def images(self) -> None:
        """Take images, as the user of the registry."""
        if not os.path.exists(self.settings["images"]):
            raise FailedError("This host cannot take images. An operator must run `freehold converge`.")
        settings = json.loads(Path(self.settings["images"]).read_bytes())
        if not os.geteuid() and (owner := os.stat(settings["folder"])).st_uid:
            os.setgroups([])
            os.setgid(owner.st_gid)
            os.setuid(owner.st_uid)
        repository = Repository(settings["folder"], self.rights["repository"])
        own = KeyRegistry(settings["address"], repository, self.rights["max_gb"])

        def check(request: Mapping[str, Any]) -> None:
            self.require_valid()
            own.check_request(request)

        images.await_start(own)
        session.serve(own, images.peers_of(settings), check)

    def turn(self) -> None:
        """Print what freehold/deploy/releases.py expects, but not who has the lock."""
        try:
            with suppress(FileNotFoundError), open(self.settings["turn"], "rb") as file:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            print("freehold-turn held\nan operator's playbook")

    def migrated(self) -> None:
        """Let PgBouncer renew its connections when they are idle. The pause limits how often a key does that."""
        if os.path.exists(f"/run/pgbouncer/.s.PGSQL.{(port := self.settings['pgbouncer_port'])}"):
            with open(Path(self.settings["locks"], "migrated"), "ab") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                options = ("--no-psqlrc", "--host=/run/pgbouncer", f"--port={port}", "--command=RECONNECT")
                run("runuser", "-u", "pgbouncer", "--", "psql", *options, "pgbouncer", cwd="/")
                time.sleep(1)


COMMANDS = {one.__name__: one for one in (Key.machine, Key.show, Key.images, Key.turn, Key.release, Key.migrated)}


def _keys(file: Path) -> dict[str, Any]:
    try:
        return dict(json.loads(file.read_bytes())["keys"])
    except FileNotFoundError:
        return {}


def _take_place(key: Key) -> None:
    """Hold one of the key's locks until the program ends."""
    Path(key.settings["locks"]).mkdir(0o700, exist_ok=True)
    for number in range(MAX_COMMANDS):
        with suppress(BlockingIOError):
            lock = os.open(Path(key.settings["locks"], f"{key.name}.{number}"), os.O_CREAT | os.O_RDONLY, 0o600)
            return fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    raise FailedError(f"The key {key.name} already runs {MAX_COMMANDS} commands on this host. Try again later.")


def _end_after(seconds: float) -> None:
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"A deploy key has {seconds} s for this command."))
    signal.setitimer(signal.ITIMER_REAL, seconds)


def main(file: str, name: str, command: str) -> None:
    """Run a command, if the key exists."""
    if name not in _keys(Path(file)):
        sys.exit(f"The key {name} is revoked.")
    if command not in COMMANDS:
        sys.exit("A deploy key works only with `freehold release`.")
    key = Key(name, Path(file), json.loads(Path(file).read_bytes()))
    _end_after(SHORT_SECONDS + LONG_SECONDS * (command in ("images", "release")))
    try:
        _take_place(key)
        COMMANDS[command](key)
    except FailedError as error:
        if command == "release":
            print(json.dumps({"event": "failed", "text": str(error)}))
            sys.exit(1)
        sys.exit(str(error))


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
