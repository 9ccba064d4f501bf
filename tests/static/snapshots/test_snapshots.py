"""Hosts get the files, and modules the arguments, that the folder `expected` shows. This needs no lab.

After a change that is meant: `FREEHOLD_UPDATE_SNAPSHOTS=1 pytest tests/static/snapshots`, and review the diff.
"""

import difflib
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests import ROOT
from tests.static.inventory.conftest import run_playbook
from tests.static.snapshots import fakes, layout
from tests.static.snapshots.cases import CASES, HERE, OWN, SHIPPED

EXPECTED = HERE / "expected"
UPDATE = "FREEHOLD_UPDATE_SNAPSHOTS"


def with_bases(name):
    return [*with_bases(CASES[name].base), name] if name else []


@pytest.fixture(scope="module")
def result(request, tmp_path_factory):
    """Return the texts of the selected cases and their bases, and the files that were read for them."""
    items = [item for item in request.session.items if item.module is request.module and "result" in item.fixturenames]
    chosen = [[item.callspec.params["name"]] if hasattr(item, "callspec") else CASES for item in items]
    names = dict.fromkeys(one for some in chosen for name in some for one in with_bases(name))
    folder = tmp_path_factory.mktemp("snapshots").resolve()
    env = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "FREEHOLD_"))}
    env |= {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_HOST_PATTERN_MISMATCH": "ignore"}
    env |= {"SUDO_USER": "operator", "LC_ALL": "C.UTF-8"}
    command = [sys.executable, "-m", "tests.static.snapshots.dry_run", str(folder), *names]
    done = subprocess.run(command, input="", capture_output=True, text=True, check=False, cwd=ROOT, env=env)
    if done.returncode:
        pytest.fail(done.stdout + done.stderr, pytrace=False)
    return json.loads((folder / "result.json").read_bytes())


def differences(name, texts):
    base = CASES[name].base
    found = layout.files(name, texts[name], base, texts.get(base, {}))
    if os.environ.get(UPDATE):
        shutil.rmtree(EXPECTED / name, ignore_errors=True)
        for file, text in found.items():
            (EXPECTED / file).parent.mkdir(parents=True, exist_ok=True)
            (EXPECTED / file).write_bytes(text.encode())
    stored = [*EXPECTED.glob(f"{name}.txt"), *EXPECTED.glob(f"{name}/*")]
    expected = {str(file.relative_to(EXPECTED)): file.read_bytes().decode() for file in stored}
    return "".join(
        line
        for file in sorted(expected | found)
        for line in difflib.unified_diff(
            expected.get(file, "").splitlines(True),
            found.get(file, "").splitlines(True),
            f"expected/{file}",
            "rendered",
        )
    )


@pytest.mark.parametrize("name", CASES)
def test_snapshot(name, result, request):
    """A base that has no test of its own in this run is compared here."""
    tested = {item.name for item in request.session.items}
    names = [one for one in with_bases(name) if one == name or f"test_snapshot[{one}]" not in tested]
    if diff := "".join(differences(one, result["texts"]) for one in names):
        pytest.fail(f"{diff}\nIf this change is meant, run: {UPDATE}=1 pytest tests/static/snapshots", pytrace=False)


def test_each_template_is_rendered(result):
    """If this fails, use the template's feature in one of tests/static/snapshots/inventories."""
    templates = {file for file in ROOT.glob("roles/*/templates/**/*") if file.is_file()}
    assert sorted(templates - set(map(Path, result["opened"]))) == []


def test_each_inventory_has_a_case_and_each_snapshot_too():
    assert set(SHIPPED.iterdir()) <= {case.inventory for case in CASES.values()}
    assert {path.stem for path in EXPECTED.iterdir()} == set(CASES)


@pytest.mark.parametrize("case", [name for name in CASES if CASES[name].inventory.parent == OWN])
def test_the_roles_accept_the_inventory(case, tmp_path):
    """The snapshots skip the roles' rules. tests/static/inventory checks the other inventories."""
    inventory = fakes.project(CASES[case], tmp_path)
    status, failures = run_playbook("ansible/validate.yml", inventory, "--limit", "node1,node3")
    assert status == 0, "\n".join(text for texts in failures.values() for text in texts)
