"""`make test-full`: run suites topic by topic, and keep the result of each topic in tests/results.json."""

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from functools import partial
from itertools import pairwise

from freehold import prerequisites
from freehold.dev import suites, testing
from freehold.dev.checks import Check, Result, attempt, install, pytest, run_checks, summarise
from freehold.terminal.progress import Phase

# Names a topic in pytest's environment: only the slow tests of that topic run.
TOPIC = "FREEHOLD_PART"
RECORD = testing.ROOT / "tests" / "results.json"
# These need a host for each job.
NINE_HOSTS = {*suites.topics("nine-hosts"), "aws-host"}
# Each topic selects its tests from all of these.
FOLDERS = ["tests/integration", *testing.IN_LAB]
# The topic `platform` has the quick tests of a running platform that `make test` leaves out.
UNMARKED = [*testing.QUICK, f"--ignore={testing.MAIN_PATH[0]}", *testing.IN_LAB]
PROGRAMS = {
    "needs": {"npm": "npm"},
    "servers-dns": {"/usr/share/doc/libnss-wrapper": "libnss-wrapper", "curl": "curl"},
    "routed-network": {"wirefilter": "vde-wirefilter", "vde_plug": "vdeplug"},
    "arm": {**prerequisites.IMAGE, "qemu-aarch64-static": "qemu-user-static"},
    "vm": prerequisites.VM,
    "vm-host": prerequisites.VM,
}


def _upgrade(release: str, current: Phase) -> Result:
    install(prerequisites.LAB, current)
    command, env = ["tests/integration/upgrade/run", "--quiet"], os.environ | {"FREEHOLD_RELEASE": release}
    return run_checks([Check(f"from-{release}", command, env, is_pytest=True)], current)


def _without_lab(topic: str, current: Phase) -> Result:
    return run_checks([pytest(topic, FOLDERS, os.environ | {TOPIC: topic})], current)


def _in_empty_lab(topic: str, current: Phase) -> Result:
    with testing.lab("test", current) as env:
        return run_checks([pytest(topic, FOLDERS, env | {TOPIC: topic})], current)


def _programs(current: Phase) -> Result:
    """Run the scenarios of the certificates next to the others. They mostly wait, and take as long as all of those."""
    waiting = "tests/integration/containers/test_shared_certificate.py"
    with testing.lab("test", current) as env:
        parts = {"certificates": [waiting], "programs": [f"--ignore={waiting}", *FOLDERS]}
        return run_checks([pytest(name, one, env | {TOPIC: "programs"}) for name, one in parts.items()], current)


# The topics that need no running platform from here, and how each runs.
ALONE: dict[str, Callable[[Phase], Result]] = {
    "app": partial(testing.app, everything=True),
    "roles": partial(testing.roles, everything=True),
    "programs": _programs,
    **{topic: partial(_upgrade, release) for topic, release in suites.RELEASES.items()},
    **{one: partial(_without_lab, one) for one in ("aws-nine", "aws-three", "package", "arm", "vm")},
    **{one: partial(_in_empty_lab, one) for one in ("containers", "vm-host", *suites.topics("rented"))},
}


def _layout(topic: str) -> str:
    """Return the layout of the running platform that a topic needs, or an empty text."""
    return "" if not topic or topic in ALONE else "nine" if topic in NINE_HOSTS else "three"


class _Runner(ExitStack):
    """Runs the topics of one suite, and holds their lab."""

    env: dict[str, str] | None = None

    def test(self, topic: str, following: str, current: Phase) -> Result:
        """Run a topic, and leave its lab to the following one. After a failure, that one gets a new lab."""
        env, self.env = self.env, None
        try:
            install(PROGRAMS.get(topic, {}), current)
            if topic in ALONE:
                return ALONE[topic](current)
            env = env or self.enter_context(testing.lab("test", current, _layout(topic)))
            arguments, chosen = (UNMARKED, {}) if topic == "platform" else (FOLDERS, {TOPIC: topic})
            result = testing.on_platform(topic, arguments, current, env | chosen)
            if not result.failed and _layout(following) == _layout(topic):
                self.env = env
            return result
        finally:
            if not self.env:
                self.close()


def _git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], text=True, cwd=testing.ROOT).strip()


def _recorded(topic: str, work: Callable[[Phase], Result]) -> tuple[Result, str]:
    """Run a topic, and put its result into the record, next to those of the others."""
    started = time.time()
    # What was tested is what lay here at the start.
    is_changed = _git("status", "--porcelain", "--", f":!{RECORD.relative_to(testing.ROOT)}")
    commit = _git("rev-parse", "--short", "HEAD") + (" with changes" if is_changed else "")
    result, line = attempt(topic, work)
    known = json.loads(RECORD.read_text(encoding="utf-8"))
    known[topic] = f"{commit}, {time.strftime('%F')}, {(time.time() - started) / 60:.0f} minutes: {result}"
    rows = {one: known.get(one, "no result") for one in suites.SUITE_OF}
    RECORD.write_text(json.dumps(rows, indent=2) + "\n", encoding="utf-8")
    return result, line


def run(names: Iterable[str]) -> bool:
    """Run suites or single topics one after another, print the summary, and return whether nothing failed."""
    ended = []
    for name in names:
        with _Runner() as runner:
            for topic, following in pairwise([*suites.topics(name), ""]):
                ended.append(_recorded(topic, partial(runner.test, topic, following)))
    return summarise(ended)
