"""What commands print: results on standard output, and on standard error everything else.

A long command shows its phases with their time, a bar where there is a count, plain lines without a terminal.
"""

import shutil
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import TextIO

from rich.console import Console
lazy from rich.progress import BarColumn, Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

from freehold.errors import UserError

HEARTBEAT_SECONDS = 15
LINES_SHOWN_ON_FAILURE = 25
# The logs of this many failures stay, for each name of a log.
KEPT_FAILURES = 20
# What a command was asked for. Users pipe it into programs and files.
console = Console(markup=False, highlight=False, soft_wrap=True)
if not console.is_terminal:
    console.width = 10_000  # so that no row of a table is folded
# Progress, warnings and errors.
notes = Console(markup=False, highlight=False, soft_wrap=True, stderr=True)
ENDED_STATUS = 143  # as by SIGTERM
_under_way: dict[subprocess.Popen[str], Phase] = {}
_ended = threading.Event()


def print_columns(rows: Sequence[Sequence[str]]) -> None:
    """Print rows with aligned columns. Unlike a table, a row is never folded."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        print("  ".join(map(str.ljust, row, widths, strict=True)).rstrip())


def end_commands() -> None:
    """Terminate the commands of all phases, and start no more.

    An exception ends only the command of its own thread.
    """
    _ended.set()
    for process in list(_under_way):
        process.terminate()


class CommandError(UserError):
    """A command failed. The message has the end of its output, the command, and the path of its log."""

    def __init__(self, command: list[str], status: int, log: Path, summary: str = "") -> None:
        self.command, self.command_status, self.log = command, status, log
        lines = log.read_text(errors="replace").rstrip().splitlines()[-LINES_SHOWN_ON_FAILURE:]
        end = ["", f"failed (status {status}): {_shortened(command)}", f"full output: {log}"]
        super().__init__("\n".join([summary or "\n".join(lines), *end]))


@dataclass
class Phase:
    """A running phase of a command, with its progress."""

    name: str
    started: float = field(default_factory=time.monotonic)
    done: int = 0
    total: int = 0
    text: str = ""
    seconds: float = 0.0
    is_cancelled: bool = False

    def cancel(self) -> None:
        """Terminate the commands of this phase, and start no more."""
        self.is_cancelled = True
        for process, owner in list(_under_way.items()):
            if owner is self:
                process.terminate()

    @property
    def _must_end(self) -> bool:
        return self.is_cancelled or _ended.is_set()

    @property
    def elapsed(self) -> str:
        """The minutes and seconds since its start."""
        return "{}:{:02}".format(*divmod(int(time.monotonic() - self.started), 60))

    def describe(self) -> str:
        """Return how far the phase is, on one line. The total may be an estimate that is too low."""
        count = f"{self.done}/{self.total}" if self.total >= max(self.done, 1) else str(self.done or "")
        return " ".join(part for part in (count, self.text) if part)

    def announce(self, text: str) -> None:
        """Print a line that the progress display does not overwrite."""
        notes.print(f"       {self.name}: {text}")

    def step(self, text: str = "") -> None:
        """Count one finished step."""
        self.done, self.text = self.done + 1, text

    def run(
        self,
        command: list[str],
        log: Path,
        *,
        env: Mapping[str, str] | None = None,
        cwd: Path | None = None,
        on_line: Callable[[str], None] | None = None,
        unlogged: str = "",
    ) -> None:
        """Run a command. Each line of its output goes to `on_line`, and to the log unless it starts with `unlogged`.

        Raises CommandError where it fails, and SystemExit if this phase or all of them are to end.
        """
        if self._must_end:
            raise SystemExit(ENDED_STATUS)
        log.parent.mkdir(parents=True, exist_ok=True)
        log.unlink(missing_ok=True)  # another command may still write to it
        with (
            log.open("w+") as file,
            subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                errors="replace",
                env=env,
                cwd=cwd,
            ) as process,
        ):
            assert process.stdout is not None
            _under_way[process] = self
            if self._must_end:  # since the first check, when this process was not listed yet
                process.terminate()
            try:
                for line in process.stdout:
                    if not (unlogged and line.startswith(unlogged)):
                        file.write(line)
                        file.flush()
                    if on_line:
                        on_line(line.rstrip())
            except BaseException:
                process.terminate()
                raise
            finally:
                del _under_way[process]
            status = process.wait()
            if self._must_end:
                raise SystemExit(ENDED_STATUS)
            if status:
                raise CommandError(command, status, _keep(file, log))


def _keep(written: TextIO, log: Path) -> Path:
    """Return a copy of a failure's log that no later run replaces, and delete the oldest of such copies."""
    (folder := log.parent / "failed").mkdir(exist_ok=True)
    kept = folder / f"{datetime.now(UTC):%Y-%m-%dT%H%M%S.%f}_{log.name}"
    written.seek(0)
    with kept.open("x") as copy:
        shutil.copyfileobj(written, copy)
    earlier = sorted(one for one in folder.iterdir() if one.name.partition("_")[2] == log.name and one != kept)
    for old in earlier[: 1 - KEPT_FAILURES]:
        old.unlink(missing_ok=True)
    return kept


@contextmanager
def phase(name: str) -> Iterator[Phase]:
    """Show a phase while the block runs, and set its `seconds` at the end."""
    current = Phase(name)
    follow = _live if notes.is_terminal else _plain
    try:
        with follow(current):
            yield current
    except BaseException:
        notes.print(f"[red]failed[/] {name} after {current.elapsed}", markup=True)
        raise
    finally:
        current.seconds = time.monotonic() - current.started
    notes.print(f"[green]done[/]   {name:<16} {current.elapsed:>6}  {current.describe()}".rstrip(), markup=True)


def _shortened(command: list[str], words: int = 12) -> str:
    return " ".join(command[:words] + ["..."] * (len(command) > words))


@contextmanager
def _repeat(seconds: float, action: Callable[[], None]) -> Iterator[None]:
    ended = threading.Event()

    def loop() -> None:
        while not ended.wait(seconds):
            action()

    thread = threading.Thread(target=loop, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@contextmanager
def _plain(current: Phase) -> Iterator[None]:
    notes.print(f"start  {current.name}")

    def beat() -> None:
        notes.print(f"       {current.name} {current.elapsed} {current.describe()}".rstrip())

    with _repeat(HEARTBEAT_SECONDS, beat):
        yield


@contextmanager
def _live(current: Phase) -> Iterator[None]:
    columns = (
        SpinnerColumn(),
        TextColumn("{task.fields[name]:<16}"),
        TimeElapsedColumn(),
        BarColumn(bar_width=24),
        TextColumn("{task.fields[text]}", markup=False),
    )
    with Progress(*columns, console=notes, transient=True) as bar:
        task = bar.add_task("", name=current.name, text="", total=None)

        def draw() -> None:
            # A full bar would stop the spinner and the clock.
            total = max(current.total, current.done + 1) if current.total else None
            bar.update(task, completed=current.done, total=total, text=current.describe()[:80])

        with _repeat(0.2, draw):
            yield
