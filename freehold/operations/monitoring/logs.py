"""`logs`: lines of all hosts in the order of time, from VictoriaLogs, or from each host's journal if none answers."""

import json
import os
import re
import shlex
import subprocess
import threading
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from queue import SimpleQueue
from typing import NamedTuple
from urllib.parse import urlencode

from freehold.connect import ssh
from freehold.errors import INTERRUPTED, NoAnswerError, WrongValueError
from freehold.inventory import resolved
from freehold.terminal.progress import notes

JOURNAL = Path(__file__).with_name("journal.py")
# The program and its question come as input. sudo logs its arguments, so a search would find itself.
RUN_JOURNAL = ssh.as_root("python3", "-I", "-c", "import json; exec(json.loads(input()))")
# How long a second store may take after the first one. It can have lines that the first one lacks.
GRACE_SECONDS = 1
RETRY_SECONDS = 3

Line = tuple[str, str, str]


class Wanted(NamedTuple):
    """The log lines to show: those of a service and a host, with a text, and not older than `since`.

    An empty service, host or text matches all lines. If there are more than `lines`, the newest ones are shown.
    `service` is the start of a name. If there are `exactly` these services, they count instead.
    """

    service: str
    host: str
    since: str  # such as 15m
    text: str
    lines: int
    exactly: Sequence[str] = ()

    @property
    def unit(self) -> str:
        """Return an expression for the names of the units without their instances. A service's have a prefix."""
        if self.exactly:
            return rf"^svc-({'|'.join(map(re.escape, self.exactly))})(-pre-deploy|\..*)?$"
        name = self.service.removesuffix(".service").partition("@")[0]
        return f"^(svc-)?{re.escape(name)}" if name else ""

    @property
    def instance(self) -> str:
        """Return the instance of the unit, such as the number of a replica."""
        return self.service.removesuffix(".service").partition("@")[2]


def find(inventory: str, wanted: Wanted) -> list[Line]:
    """Return the matching lines, as time, host and text."""
    platform = resolved.platform(inventory)
    found = _from_store(platform, wanted)
    if found is None:
        found, _ = _from_journals(_log_ins(inventory, platform, wanted), wanted)
    return _newest(found, wanted)


def show(inventory: str, wanted: Wanted) -> int:
    """Print the matching lines, and return the exit status."""
    found = find(inventory, wanted)
    _print(found)
    if not found:
        of = f" of {', '.join(wanted.exactly)}" if wanted.exactly else ""
        notes.print(f"No host has a matching line{of} from the last {wanted.since}.")
    return 0


def follow(inventory: str, wanted: Wanted) -> int:
    """Print the last lines of the hosts' journals and then each new one, until the user interrupts it."""
    log_ins = _log_ins(inventory, resolved.platform(inventory), wanted)
    arrived: SimpleQueue[Line] = SimpleQueue()
    ended, start = threading.Event(), time.time_ns() // 1000
    try:
        found, times = _from_journals(log_ins, wanted)
        _print(_newest(found, wanted))
        for host, log_in in log_ins.items():
            reader = _Reader(host, log_in, wanted, times.get(host, start))
            threading.Thread(target=reader.run, args=(arrived, ended), daemon=True).start()
        while True:
            _print([arrived.get()])
    except KeyboardInterrupt:
        return INTERRUPTED
    finally:
        ended.set()


class _Reader:
    """Follows the journal of one host. After a break, it continues behind the last line."""

    def __init__(self, host: str, log_in: list[str], wanted: Wanted, after: int) -> None:
        self._host, self._log_in, self._wanted, self._after = host, log_in, wanted, after

    def run(self, arrived: SimpleQueue[Line], ended: threading.Event) -> None:
        """Put each line into a queue. The program on the host ends with its input, so also with this process."""
        is_reported = False
        while not ended.is_set():
            words = ssh.command(self._log_in, RUN_JOURNAL)
            with subprocess.Popen(
                words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
            ) as running:
                assert running.stdin
                with suppress(BrokenPipeError):
                    os.write(running.stdin.fileno(), _journal(self._wanted, after=self._after).encode())
                for line in running.stdout or ():
                    with suppress(ValueError, TypeError):  # a greeting of the shell, or half of a line
                        self._after, text = json.loads(line)
                        arrived.put((_time(self._after), self._host, text))
                        is_reported = False
            if not ended.wait(RETRY_SECONDS) and not is_reported:
                notes.print(f"{self._host}: no connection. Its lines follow when it answers again.")
                is_reported = True


def _newest(lines: Iterable[Line], wanted: Wanted) -> list[Line]:
    return sorted(lines, key=lambda line: line[0])[-wanted.lines :]


def _print(lines: Iterable[Line]) -> None:
    print("".join(" ".join(line).rstrip("\n") + "\n" for line in lines), end="", flush=True)


def _from_store(platform: resolved.Platform, wanted: Wanted) -> list[Line] | None:
    """Return the lines of the VictoriaLogs that answer, as time, host and text; None if none does."""
    question = urlencode({"query": _query(wanted), "start": wanted.since, "limit": wanted.lines})
    url = f"http://127.0.0.1:{platform.ports['victorialogs']}/select/logsql/query?{question}"
    log_ins = {host: log_in for host, log_in in platform.log_ins().items() if host in platform.log_hosts}
    curl = shlex.join(["curl", "-sSf", "--noproxy", "*", "-m", "30", url])
    said = ssh.ask_any(log_ins, curl, grace=GRACE_SECONDS)
    for host in (host for host, done in said.items() if done.returncode):
        notes.print(f"{host}: VictoriaLogs does not answer")
    answers = [done.stdout for done in said.values() if not done.returncode]
    return _read("\n".join(answers)) if answers else None


def _query(wanted: Wanted) -> str:
    """Return the query in LogsQL."""
    filters = [
        f"unit:~{_quoted(wanted.unit)}" if wanted.unit else "",
        f"instance:={_quoted(wanted.instance)}" if wanted.instance else "",
        f"host:={_quoted(wanted.host)}" if wanted.host else "",
        f"_msg:*{_quoted(wanted.text)}*" if wanted.text else "",
    ]
    return " ".join(filter(None, filters)) + " | fields _time, _msg, host, unit, instance"


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def _read(answer: str) -> list[Line]:
    """Return the lines in order, also those with the same timestamp."""
    found = set()
    # Not splitlines(): texts may have other signs that end a line.
    for line in map(json.loads, (one for one in answer.split("\n") if one.startswith("{"))):
        unit = line.get("unit", "") + (f"@{line['instance']}" if line.get("instance") else "")
        seconds, _, fraction = line["_time"].removesuffix("Z").partition(".")
        # A set: a host sends lines again when it got no answer. No two lines of a host have the same nanosecond.
        found.add((seconds, fraction.ljust(9, "0"), line.get("host", ""), f"{unit}: {line.get('_msg', '')}"))
    return [(f"{seconds}.{fraction[:6]}+00:00", host, text) for seconds, fraction, host, text in sorted(found)]


def _log_ins(inventory: str, platform: resolved.Platform, wanted: Wanted) -> dict[str, list[str]]:
    """Return the log-ins of the hosts whose journals can have wanted lines."""
    if log_ins := platform.log_ins(wanted.host or ("app" if wanted.exactly else "all")):
        return log_ins
    raise WrongValueError("host", f"must be a host of inventories/{inventory} (it is {wanted.host})")


def _journal(wanted: Wanted, **more: object) -> str:
    """Return the input of RUN_JOURNAL."""
    asked = {"unit": wanted.unit, "instance": wanted.instance, "text": wanted.text, **more}
    return f"{json.dumps(JOURNAL.read_text(encoding='utf-8'))}\n{json.dumps(asked)}\n"


def _from_journals(log_ins: dict[str, list[str]], wanted: Wanted) -> tuple[list[Line], dict[str, int]]:
    """Return the last lines of each host, and up to which time it has searched."""
    names = wanted.exactly or filter(None, [wanted.service.removesuffix(".service").partition("@")[0]])
    globs = [f"{prefix}{name}*" for name in names for prefix in ("", "svc-") if name != "kernel"]
    said = ssh.ask_all(log_ins, RUN_JOURNAL, _journal(wanted, globs=globs, since=wanted.since, lines=wanted.lines))
    found, times = [], {}
    for host, done in said.items():
        if done.returncode:
            notes.print(f"{host}: {ssh.last_words(done)}")
            continue
        answer = json.loads(done.stdout.splitlines()[-1])
        found += [(_time(moment), host, text) for moment, text in answer["lines"]]
        times[host] = answer["now"]
    if not times:
        raise NoAnswerError("The logs cannot be read, because no host answers.")
    return found, times


def _time(microseconds: int) -> str:
    return (datetime.fromtimestamp(0, UTC) + timedelta(microseconds=microseconds)).isoformat(timespec="microseconds")
