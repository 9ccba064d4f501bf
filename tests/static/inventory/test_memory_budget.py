"""The parts on a shared host fit into its memory, or `make validate` warns."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from freehold.controller import playbooks
from freehold.controller.progress import phase
from tests import ROOT
from tests.static.inventory.conftest import variables

PAGE = ROOT / "docs/reference/memory.md"


def warnings(folder: Path, capsys: pytest.CaptureFixture[str], **changes: object) -> list[str]:
    """Return what a user reads about the memory of the example's three hosts, each with 4,096 MB."""
    with phase("validate") as current:
        playbooks.run("validate", "example", current, folder / "log", "-e", json.dumps(variables(folder) | changes))
    assert "cannot be evaluated" not in (folder / "log").read_text()
    return re.findall(r"Memory can run out on (.*)", capsys.readouterr().err)


def test_everything_fits_on_three_hosts(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert warnings(tmp_path, capsys) == []


def test_a_service_that_fits_only_without_the_platform_causes_a_warning(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Not for the third host, which has no monitoring. The numbers are those of the manual."""
    service = {"name": "large", "image": "registry.example.com/large:1", "kind": "worker", "memory_mb": 2000}
    first, second = warnings(tmp_path, capsys, services=[service])
    documented = dict(re.findall(r"^\| `(\w+)` \|.*\| ([1-9]\d*) \|$", PAGE.read_text(), re.MULTILINE))
    total = sum(map(int, documented.values())) + 2000
    assert first.startswith(f"node1: its parts may need {total} MB, but memory_mb is 4096 (service 2000, ")
    assert dict(re.findall(r"(\w+) (\d+)[,)]", first)) == documented | {"service": "2000"}
    assert second.startswith("node2: ")
