"""The result of a replica's `start_check`, which checks/program.py writes."""

from __future__ import annotations

from pathlib import Path

# In the folder of a service.
FILE = "start-check.json"
# The unit of a replica with a check gets an empty folder here at each start.
RESULTS = Path("/run/freehold-checks")
SETTING_UP = "it listens on no port yet"


def result_file(name: str, replica: int) -> Path:
    """Return the file that says why the check fails. It is empty when the check has passed."""
    return RESULTS / f"{name}-{replica}" / "result"


def problem(name: str, replica: int) -> str:
    """Return why a replica has not passed its check; empty if it has, or needs none."""
    file = result_file(name, replica)
    try:
        return file.read_text(encoding="utf-8")
    except FileNotFoundError:
        return "its health check has not ended yet" if file.parent.exists() else ""
