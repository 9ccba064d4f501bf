"""`make bench DEPLOYS=1`: how long deploys and daily commands take in a running lab."""

import json
import subprocess
import time
import uuid

from tests import ROOT
from tests.support.commands import line
from tests.support.site import Site, load
from tests.system.applications.projects import Project, removed_afterwards

RUNS = "the hosts run it"


def seconds_until(text: str, *words: str) -> float:
    """Run a command to its end, and return when it printed a text; without one, when it ended."""
    began, found, printed = time.monotonic(), 0.0, []
    with subprocess.Popen(
        line(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=ROOT
    ) as command:
        assert command.stdout
        for one in command.stdout:
            printed.append(f"{time.monotonic() - began:5.1f} {one}")
            found = found or (time.monotonic() - began if text and text in one else 0)
    with (ROOT / "build/log/bench-deploys.log").open("a", encoding="utf-8") as log:
        log.writelines(printed)
    assert found if text else not command.returncode, "".join(printed)
    return round(found or time.monotonic() - began, 1)


def measure(site: Site) -> dict[str, float]:
    """Return the seconds of each row of the table."""
    project = Project(site, "timed")
    with removed_afterwards(site, project.name):
        deploys = {
            "first deploy, with a database": (uuid.uuid4().hex, RUNS),
            "one changed line": (uuid.uuid4().hex, RUNS),
            "an image that exits, until its log": ("exits", "KeyError"),
        }
        found = {row: seconds_until(end, *project.prepare(release)) for row, (release, end) in deploys.items()}
        for words in (["status"], ["logs", "timed-web"], ["history"]):
            found[words[0]] = sorted(seconds_until("", *words) for _ in range(3))[1]
    return found


if __name__ == "__main__":
    (ROOT / "build/log").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/log/bench-deploys.log").unlink(missing_ok=True)
    result = measure(load())
    (ROOT / "build/bench-deploys.json").write_text(json.dumps(result, indent=2) + "\n", "utf-8")
    print("\n".join(f"{row:<36} {seconds:6.1f} s" for row, seconds in result.items()))
