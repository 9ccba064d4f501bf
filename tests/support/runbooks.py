"""The commands and queries of the runbooks, as a reader would copy them."""

import re
from pathlib import Path
from textwrap import dedent
from typing import Literal

from tests import ROOT

FOLDER = ROOT / "docs/runbooks"
PAGES = sorted([*FOLDER.glob("*.md"), ROOT / "app/docs/runbooks.md"])
# An indented block, or code in a sentence. Both can have several lines.
CODE = re.compile(r"\n((?:\n {4,}.+)+)|`([^`]+)`")


def sections(page: Path) -> dict[str, str]:
    """Return the text below each heading of the second level."""
    return dict(re.findall(r"(?ms)^## ([^\n]+)\n(.*?)(?=^## |\Z)", page.read_text(encoding="utf-8")))


def code(step: Literal["Look", "Fix"]) -> list[str]:
    """Return the code in one kind of step of all runbooks, each piece once."""
    found: set[str] = set()
    for page in PAGES:
        for text in re.findall(rf"(?ms)^\*\*{step}\b(.*?)(?=^\*\*Fix\b|^## |\Z)", page.read_text(encoding="utf-8")):
            for block, inline in CODE.findall(text):
                # A line that is indented further continues its command.
                found.update(re.split(r"\n(?=\S)", dedent(block).strip()) if block else [" ".join(inline.split())])
    return sorted(found)


def units_of_jobs() -> dict[str, str]:
    """Return the table that leads from a job of Prometheus to its unit."""
    rows = re.findall(r"(?m)^\| (`.+) \| (.+) \|$", sections(FOLDER / "hosts.md")["TargetDown"])
    return {
        job: unit
        for jobs, units in rows
        for job, unit in zip(jobs.split("`")[1::2], units.split("`")[1::2], strict=True)
    }
