"""Hold a lock on some hosts for as long as a playbook runs, and keep their copy of the shared state up to date.

The action `turn` starts this program with a `LockRequest` on its standard input. It answers with lines of JSON: any
number with `say`, then one with `error` or `taken`. See docs/decisions/0040-turns-on-the-hosts.md.
"""

import asyncio
import base64
import contextlib
import json
import os
import random
import shlex
import signal
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from freehold.connect import ssh
from freehold.state.shared_state import SharedState, authorities

# A host frees its lock after this long without a line from the controller.
SILENCE_SECONDS, BEAT_SECONDS = 60, 5
# The previous playbook of this controller needs a moment to free its locks.
QUIET_SECONDS = 3
ANSWER_SECONDS, POLL_SECONDS = 20, 0.1
# A shared connection would end with Ansible's.
OPTIONS = ("BatchMode=yes", "ControlPath=none", "ConnectTimeout=5", "ServerAliveInterval=5", "ServerAliveCountMax=3")
MARK = "freehold-turn"
OUTDATED = (
    "The hosts have another backup_passphrase than your vault. If somebody has replaced the secrets, get the new "
    "vault: yours would bring the old ones back. If you changed it, add the old value to backup_passphrases_previous "
    "(docs/operate/keys-and-certificates.md)."
)
ON_HOST = rf"""
umask 077
lock=/run/freehold-turn copy=/var/lib/freehold/shared-state
exec 9>>$lock
if ! flock --nonblock 9; then printf '\n{MARK} held %s\n' "$(cat $lock)"; exit; fi
printf %s "$1" >$lock
printf '\n{MARK} free %s,%s\n' "$(base64 -w0 "$2" 2>/dev/null)" "$(cat $copy 2>/dev/null)"
while read -r -t {SILENCE_SECONDS} line; do
  if [ -n "$line" ]; then
    mkdir -p -m 755 /var/lib/freehold && echo "$line" >$copy.new && sync $copy.new && mv $copy.new $copy
  fi
done
"""


@dataclass
class LockRequest:
    """What to lock, for whom, and what to share."""

    log_ins: dict[str, list[str]]
    holder: str
    playbook: int  # its process
    folder: str
    passphrase: str
    earlier_passphrases: list[str]
    ca_file: str
    new_authority: bool


class Lock:
    """The lock on one host. It is held while an SSH session is open."""

    def __init__(self, host: str, request: LockRequest) -> None:
        self.host, self._request = host, request
        self.other = self.copy = self.problem = ""
        self.authorities: set[str] = set()
        self._session: asyncio.subprocess.Process | None = None
        self._is_free = False

    @property
    def is_mine(self) -> bool:
        """Return whether this program holds the lock."""
        return self._is_free and self._session is not None and self._session.returncode is None

    async def take(self) -> None:
        """Try once. If another playbook holds the lock, `other` names it."""
        await self.free()
        remote = shlex.join(["sudo", "-n", "bash", "-c", ON_HOST, MARK, self._request.holder, self._request.ca_file])
        command = ssh.command(ssh.with_options(self._request.log_ins[self.host], forced=OPTIONS), remote, "-T")
        pipe, same = asyncio.subprocess.PIPE, asyncio.subprocess.STDOUT
        self._session = await asyncio.create_subprocess_exec(
            *command, stdin=pipe, stdout=pipe, stderr=same, limit=1 << 24
        )
        state, rest = await self._answer()
        self.other = (rest or "another playbook") if state == "held" else ""
        if state == "free":
            trusted, _, self.copy = rest.partition(",")
            self.authorities = authorities(base64.b64decode(trusted).decode(errors="replace"))
            self._is_free = True

    async def _answer(self) -> tuple[str, str]:
        assert self._session is not None
        assert self._session.stdout is not None
        self.problem = "no answer"
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(ANSWER_SECONDS):
                # A login may print other lines first.
                async for line in self._session.stdout:
                    mark, state, rest, *_ = [*line.decode(errors="replace").strip().split(" ", 2), "", ""]
                    if mark == MARK:
                        return state, rest
                    self.problem = line.decode(errors="replace").strip() or self.problem
        return "", ""

    def send(self, line: str) -> None:
        """Give the host a copy of the state. An empty line only shows that the controller still runs."""
        if self.is_mine and self._session and self._session.stdin:
            self._session.stdin.write(f"{line}\n".encode())

    async def free(self) -> None:
        """End the session, after the host has stored what it got."""
        session, was_mine = self._session, self.is_mine
        self._session, self._is_free = None, False
        if session is None or session.stdin is None:
            return
        session.stdin.close()
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(session.wait(), BEAT_SECONDS if was_mine else 0)
        with contextlib.suppress(ProcessLookupError):
            session.kill()
        await session.wait()


class ClusterLock:
    """The locks of all hosts."""

    def __init__(self, request: LockRequest) -> None:
        self._request = request
        self._locks = [Lock(host, request) for host in request.log_ins]
        self._majority = len(self._locks) // 2 + 1
        self._state = SharedState(Path(request.folder), request.passphrase)
        self._copy = ""
        self._is_behind = False

    def _playbook_runs(self) -> bool:
        try:
            os.kill(self._request.playbook, 0)
        except ProcessLookupError:
            return False
        return True

    async def _try(self) -> str:
        """Take the locks of a majority, or of all hosts that answer. Return who holds one of them instead."""
        attempts = [asyncio.create_task(lock.take()) for lock in self._locks]
        for attempt in asyncio.as_completed(attempts):
            await attempt
            if sum(lock.is_mine for lock in self._locks) >= self._majority:
                # Hosts that are only a little slower should count, too.
                await asyncio.wait(attempts, timeout=0.5)
                for late in attempts:
                    late.cancel()
                return ""
        return next((lock.other for lock in self._locks if lock.other), "")

    async def _wait(self) -> bool:
        """Wait for the turn. Return False if this playbook has it already, or has ended."""
        began, said = time.monotonic(), ""
        while self._playbook_runs():
            other = await self._try()
            if self._request.holder in {lock.other for lock in self._locks}:
                return False
            # After a wait, hosts that do not answer are more likely a fault of this controller's network.
            if not other and (not said or any(lock.is_mine for lock in self._locks)):
                return True
            await self._free()
            if other not in ("", said) and time.monotonic() > began + QUIET_SECONDS:
                _tell(say=f"Waiting for {(said := other)}")
            # Two that wait must not try at the same moment each time.
            await asyncio.sleep(random.uniform(1, 4) if said else 0.3)  # noqa: S311
        return False

    def _refusal(self) -> str:
        """Return why this controller must not change the hosts, or nothing."""
        trusting = {lock.host: lock.authorities for lock in self._locks if lock.is_mine and lock.authorities}
        own = self._state.authorities()
        if self._request.new_authority or not trusting:
            return ""
        if any(own & trusted for trusted in trusting.values()):
            copies = [lock.copy for lock in self._locks if lock.is_mine]
            return OUTDATED if self._state.is_shut_out(copies, self._request.earlier_passphrases) else ""
        return (
            f"The certificate authority of {', '.join(trusting)} is not in {self._state.folder}/pki, and the hosts "
            "have no copy that backup_passphrase opens. A new authority would interrupt all services. Check that the "
            "inventory names the right hosts, and copy the folder from the controller that installed them "
            "(docs/operate/people.md#operate-with-a-second-person)."
        )

    async def _keep(self, lock: Lock) -> None:
        """Hold a lock, and take it again after its host has restarted."""
        lock.send(self._copy)
        while True:
            await asyncio.sleep(BEAT_SECONDS)
            if lock.is_mine:
                lock.send("")
            else:
                await lock.take()
                if lock.is_mine and self._state.is_behind(lock.copy):
                    self._is_behind = True
                else:
                    lock.send(self._copy)

    def _share(self) -> None:
        if self._state.has_changed() and (copy := self._state.copy()):
            self._copy = copy
            for lock in self._locks:
                lock.send(copy)

    def _is_lost(self) -> bool:
        """Return whether another playbook took the lock while this controller was cut off."""
        others = sum(lock.other not in ("", self._request.holder) for lock in self._locks)
        return self._is_behind or others >= max(self._majority, 1)

    async def _free(self) -> None:
        await asyncio.gather(*(lock.free() for lock in self._locks))

    async def run(self) -> None:
        """Wait for the turn, and keep it until the playbook ends."""
        keeping: list[asyncio.Task[None]] = []
        try:
            if not await self._wait():
                _tell(taken=[])
                return
            if self._locks and not any(lock.is_mine for lock in self._locks):
                first = self._locks[0]
                _tell(say=f"Not locked against other operators. {first.host}: {first.problem}")
            taken = self._state.take(lock.copy for lock in self._locks if lock.is_mine)
            if refusal := self._refusal():
                _tell(error=refusal)
                return
            self._copy = self._state.copy()
            keeping = [asyncio.create_task(self._keep(lock)) for lock in self._locks]
            _tell(taken=taken)
            while self._playbook_runs():
                if self._is_lost():
                    os.kill(self._request.playbook, signal.SIGINT)
                    return
                self._share()
                await asyncio.sleep(POLL_SECONDS)
            self._share()
        finally:
            for task in keeping:
                task.cancel()
            await self._free()


def _tell(**answer: object) -> None:
    print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    asyncio.run(ClusterLock(LockRequest(**json.load(sys.stdin))).run())
