"""A kind of need takes one new file. Each trial adds it to a copy of the project, and changes nothing else."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold.dev.testing import tracked
from tests import ROOT
from tests.static.inventory.conftest import Inventory

GUIDE = (ROOT / "docs/contributing.md").read_text(encoding="utf-8")
TRACING = '''
from freehold.model.need import OwnNeed


class Tracing(OwnNeed, frozen=True):
    """A place for traces."""

    noun, endpoint, right, files = "tracer", "traces", ("traces", "send"), ("TRACING_URL",)

    percent: int = 100
    """Share of the requests that are traced."""

    def variables(self, service, platform, *, one_off):
        return {"TRACING_URL": f"http://{service.gateway}:{platform.ports['traces_out']}/{self.name}?{self.percent}"}
'''
TRIALS: dict[str, dict[str, Any]] = {
    "search": {
        "file": re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL)[0],
        "options": {"index": "products"},
        "wrong": {"index": "A b"},
        "refusal": "`needs.search.index` of trial must be at most 40 lowercase letters",
        "rows": [
            "| `search` | `index` | `main` | Name of the index. |",
            "| `search` | `key` | required | The API key. |",
        ],
        "variable": "SEARCH_URL=https://192.0.2.200:7700/indexes/products",
        "secret": "SEARCH_KEY",
        "rule": '"svc-50" ip daddr { 192.0.2.200/32 } ip daddr != @service_networks tcp dport 7700 accept',
    },
    "tracing": {
        "file": TRACING,
        "options": {"percent": 5},
        "wrong": {"percent": "all"},
        "refusal": "`needs.tracing.percent` of trial must be a whole number (it is all)",
        "rows": ["| `tracing` | A place for traces. | `TRACING_URL` |"],
        "variable": "TRACING_URL=http://10.89.50.1:15418/trial?5",
        "secret": "TRACING_URL",
        "rule": '"svc-50" ip daddr 10.89.50.1 tcp dport { 15418 } accept',
    },
}
# What two roles compute for an app host.
RENDERED = {
    "firewall": "{{ lookup('ansible.builtin.template', 'roles/firewall/templates/freehold.nft.j2') }}",
    "replica": "{{ __service_given.trial.replica }}",
}


@pytest.fixture(scope="module", params=TRIALS)
def kind(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(scope="module")
def project(kind: str, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp(kind)
    for name in tracked():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, folder / name, follow_symlinks=False)
    (folder / f"freehold/model/needs/{kind}.py").write_text(TRIALS[kind]["file"])
    return folder


def run(project: Path, *command: str) -> tuple[int, str]:
    env = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "FREEHOLD_"))}
    env |= {"PYTHONPATH": str(project), "ANSIBLE_STRATEGY": "linear"}
    done = subprocess.run(
        [sys.executable, "-m", *command], input="", capture_output=True, text=True, check=False, cwd=project, env=env
    )
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def play(project: Path, playbook: str, inventory: Inventory, needs: object) -> tuple[int, str]:
    trial = {"name": "trial", "number": 50, "image": f"registry.example.com/app@sha256:{'0' * 64}", "needs": needs}
    inventory.everywhere |= {"services": [trial], "external": {"search": {"host": "192.0.2.200", "key": "k"}}}
    return run(project, "ansible", "playbook", "-i", str(inventory.write()), "--limit=app1", playbook)


def test_it_is_validated(kind: str, project: Path, inventory: Inventory) -> None:
    status, printed = play(project, "ansible/validate.yml", inventory, {kind: TRIALS[kind]["options"]})
    assert status == 0, printed
    status, printed = play(project, "ansible/validate.yml", inventory, {kind: TRIALS[kind]["wrong"]})
    assert status != 0
    assert TRIALS[kind]["refusal"] in printed


def test_it_is_documented(kind: str, project: Path) -> None:
    status, printed = run(project, "freehold", "docs")
    assert status == 0, printed
    page = (project / "docs/reference/services.md").read_text(encoding="utf-8")
    assert set(TRIALS[kind]["rows"]) <= set(page.splitlines())
    schema = json.loads((project / "docs/reference/services.schema.json").read_bytes())
    needs = schema["definitions"]["service"]["properties"]["needs"]["anyOf"][0]["properties"]
    assert set(TRIALS[kind]["options"]) < set(needs[kind]["anyOf"][0]["properties"])


def test_it_gets_its_variables_and_its_firewall_rule(kind: str, project: Path, inventory: Inventory) -> None:
    trial, result = TRIALS[kind], project / "rendered.json"
    roles = [{"ansible.builtin.import_role": {"name": role}, "when": False} for role in ("firewall", "service")]
    write: dict[str, object] = {"ansible.builtin.copy": {"content": "{{ rendered | to_json }}", "dest": str(result)}}
    local = {"rendered": RENDERED, "ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    tasks = [*roles, write | {"vars": local}]
    (project / "render.yml").write_text(yaml.safe_dump([{"hosts": "app1", "gather_facts": False, "tasks": tasks}]))
    status, printed = play(project, "render.yml", inventory, {kind: trial["options"]})
    assert status == 0, printed
    rendered = json.loads(result.read_text())
    assert trial["variable"] in map("=".join, rendered["replica"]["variables"].items())
    assert rendered["replica"]["files"] == [trial["secret"]]
    assert trial["rule"] in rendered["firewall"]
