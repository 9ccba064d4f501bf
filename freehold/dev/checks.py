"""Checks: commands that test something. Run some at a time, and sum up what passed and what failed."""

import re
import time
import xml.etree.ElementTree as ET
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from freehold import paths, prerequisites
from freehold.terminal.progress import CommandError, Phase, console, notes, phase

BUILD = paths.HOME / "build"
LOGS = BUILD / "log"
FATAL = re.compile(r"^ *fatal: ", re.MULTILINE)
COMPLAINT = 600  # characters of what a test that failed says


@dataclass
class Result:
    """The result of a tier, or of one of its checks."""

    passed: int = 0
    failed: int = 0
    skipped: list[tuple[str, str]] = field(default_factory=list)
    complaints: list[tuple[str, str]] = field(default_factory=list)  # of tests that failed

    def __add__(self, other: Result) -> Result:
        """Return the sum of both."""
        passed, failed = self.passed + other.passed, self.failed + other.failed
        return Result(passed, failed, self.skipped + other.skipped, self.complaints + other.complaints)

    def __str__(self) -> str:
        """Return the counts."""
        return f"{self.passed} passed, {self.failed} failed, {len(self.skipped)} skipped"


@dataclass
class Check:
    """One command of a tier. A pytest run counts its tests, anything else one.

    A patient one runs with the lowest CPU priority.
    """

    name: str
    command: list[str]
    env: dict[str, str] | None = None
    is_pytest: bool = False
    cwd: str = "."
    is_patient: bool = False

    def run(self, current: Phase) -> Result:
        """Run it, and print the end of its output where it fails."""
        log = LOGS / f"{self.name.replace(' ', '-').replace('/', '-')}.log"
        report = log.with_suffix(".xml")
        report.unlink(missing_ok=True)
        command = [*self.command, f"--junitxml={report}"] if self.is_pytest else self.command
        command = ["nice", "-n", "19", *command] if self.is_patient else command
        failed = ""
        try:
            current.run(command, log, env=self.env, cwd=paths.HOME / self.cwd)
        except CommandError as error:
            output = log.read_text(errors="replace")
            failed = _failed_task(output) or output[-COMPLAINT:] or "It said nothing."
            notes.print(f"--- {self.name}\n{error}", markup=False)
        current.step(self.name)
        if self.is_pytest and report.exists():
            return _read_junit(report, bool(failed))
        return Result(failed=1, complaints=[(self.name, failed)]) if failed else Result(passed=1)


def pytest(name: str, folders: Iterable[str], env: dict[str, str] | None = None) -> Check:
    """Return a check that runs pytest over some files or folders."""
    return Check(name, ["pytest", "--quiet", "--durations=20", "-p", "no:cacheprovider", *folders], env, is_pytest=True)


def install(programs: dict[str, str], current: Phase) -> None:
    """Install the programs that this machine lacks."""
    prerequisites.ensure(programs, current, LOGS / "prerequisites.log")


def _failed_task(output: str) -> str:
    """Return the output of a playbook from its first failed task, or an empty text."""
    fatal = FATAL.search(output)  # indented where pytest quotes it
    return output[max(output.rfind("TASK [", 0, fatal.start()), 0) :] if fatal else ""


def _read_junit(report: Path, failed: bool) -> Result:
    result = Result()
    for case in ET.parse(report).iter("testcase"):  # noqa: S314  (pytest has just written it)
        name = f"{case.get('classname')}.{case.get('name')}"
        complaint = next((found for found in map(case.find, ("failure", "error")) if found is not None), None)
        skip = case.find("skipped")
        if skip is not None:
            result.skipped.append((name, skip.get("message", "")))
        elif complaint is not None:
            result.failed += 1
            message = complaint.get("message", "")
            result.complaints.append((name, _failed_task(message) or message))
        else:
            result.passed += 1
    if failed and not result.failed:
        result.failed = 1
        result.complaints.append((report.stem, "pytest failed, and none of its tests did"))
    return result


def run_checks(checks: list[Check], current: Phase, at_once: int = 2) -> Result:
    """Run checks, some at a time, and return their sum."""
    current.total, current.text = len(checks), ""
    with ThreadPoolExecutor(at_once) as pool:
        return sum(pool.map(lambda check: check.run(current), checks), Result())


def attempt(name: str, work: Callable[[Phase], Result]) -> tuple[Result, str]:
    """Run a tier or a topic, and return its result and its line of the summary."""
    started = time.monotonic()
    try:
        with phase(name) as current:
            result = work(current)
    except Exception as error:  # noqa: BLE001  (one that breaks is a failure; the next ones still run)
        console.print(f"--- {name}: {type(error).__name__}: {error}", markup=False)
        result = Result(failed=1, complaints=[(name, str(error))])
    return result, f"{name:<20} {result!s:<40} {time.monotonic() - started:6.0f} s"


def _skip_lines(skipped: list[tuple[str, str]]) -> Iterator[str]:
    """Yield a line for each reason to skip tests."""
    by_reason = defaultdict[str, list[str]](list)
    for name, reason in skipped:
        by_reason[reason].append(name)
    for reason, (first, *more) in by_reason.items():
        yield f"skipped: {first}{f' and {len(more)} more' if more else ''}: {reason}"


def summarise(ended: list[tuple[Result, str]]) -> bool:
    """Print the line of each tier or topic, then what was skipped and what failed. Return whether nothing failed."""
    total = sum((result for result, _ in ended), Result())
    console.print("\n".join(["", *(line for _, line in ended), *_skip_lines(total.skipped)]), markup=False)
    # Last, and one line each, because CI shows only the end of a long output.
    for name, complaint in total.complaints:
        console.print(f"failed: {name}: {' '.join(complaint.split())[:COMPLAINT]}", markup=False, soft_wrap=True)
    console.print(str(total), markup=False)
    return not total.failed
