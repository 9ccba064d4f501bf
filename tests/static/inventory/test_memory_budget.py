"""The parts on a shared host fit into its memory, or `freehold validate` warns."""

import json
import re
from pathlib import Path

import pytest
import yaml

from freehold.connect import playbooks
from freehold.terminal.progress import phase
from freehold_agent.services.limits import SHARED_SLICE
from tests import ROOT
from tests.static.inventory.conftest import run_playbook, variables

PAGE = ROOT / "docs/reference/inventory.md"
UNLIMITED = [{"name": f"s{one}", "image": "registry.example.com/s:1", "memory_mb": 0, "cpus": 0} for one in range(8)]


def warnings(folder: Path, capsys: pytest.CaptureFixture[str], **changes: object) -> list[str]:
    """Return what a user reads about the memory of the example's three hosts, each with 4,096 MB."""
    with phase("validate") as current:
        playbooks.run("validate", "example", current, folder / "log", "-e", json.dumps(variables(folder) | changes))
    assert "cannot be evaluated" not in (folder / "log").read_text()
    return re.findall(r"Memory can run out on (.*)", capsys.readouterr().err)


def test_everything_fits_on_three_hosts(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Also with a project of services without limits, next to the sample shop."""
    assert warnings(tmp_path, capsys, topology_compose_services={"project": UNLIMITED}) == []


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


@pytest.mark.parametrize(
    ("changes", "shared_mb"),
    [
        ({"services": []}, 1309),
        ({"services": [UNLIMITED[0] | {"name": "small", "memory_mb": 100}], "keycloak_heap_mb": 356}, 1109),
        ({}, 1024),  # the sample shop would leave 285 MB
    ],
)
def test_services_without_a_limit_share_the_rest(tmp_path: Path, changes: dict[str, object], shared_mb: int) -> None:
    """The numbers are those of the manual. The play has none of the roles whose budgets count."""
    (tmp_path / "action_plugins").symlink_to(Path(__file__).with_name("actions"))
    render = {"files": "{{ __service_slice }}", "templates": f"{ROOT}/roles/service/templates"}
    tasks = [
        {"import_role": {"name": "service", "tasks_from": "preflight"}},
        {"rendered_files": render | {"dest": f"{tmp_path}/files"}},
    ]
    play = {"hosts": "node1", "connection": "local", "gather_facts": False, "tasks": tasks}
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    given = json.dumps(variables(tmp_path) | changes | {"topology_compose_services": {"project": UNLIMITED}})
    assert run_playbook(str(tmp_path / "play.yml"), ROOT / "inventories/example", "-e", given) == (0, {})
    text = json.loads((tmp_path / "files").read_bytes())[f"/etc/systemd/system/{SHARED_SLICE}"]
    assert f"\nMemoryMax={shared_mb}M\n" in text
