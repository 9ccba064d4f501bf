"""Every inventory renders, and the lab's hosts get what the folder `expected` shows. This needs no lab.

After a change that is meant: `FREEHOLD_UPDATE_SNAPSHOTS=1 pytest tests/static/snapshots`, and review the diff.
With `FREEHOLD_SNAPSHOTS=FOLDER`, that folder has all roles of all inventories instead.
"""

import difflib
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests import ROOT
from tests.static.inventory.conftest import run_playbook
from tests.static.snapshots import fakes, layout
from tests.static.snapshots.cases import CASES, HERE, OWN, SHIPPED

UPDATE, OTHER_FOLDER = "FREEHOLD_UPDATE_SNAPSHOTS", os.environ.get("FREEHOLD_SNAPSHOTS")
EXPECTED = Path(OTHER_FOLDER or HERE / "expected")
# These follow from the entries of services. The files of other roles would mostly repeat their templates.
STORED = [f"lab-three/{role}.txt" for role in ("firewall", "host_proxy", "service")]


@pytest.fixture(scope="module")
def result(tmp_path_factory):
    """Return the texts of all cases, and the files that were read for them."""
    folder = tmp_path_factory.mktemp("snapshots").resolve()
    env = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "FREEHOLD_"))}
    env |= {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_HOST_PATTERN_MISMATCH": "ignore"}
    env |= {"SUDO_USER": "operator", "LC_ALL": "C.UTF-8"}
    command = [sys.executable, "-m", "tests.static.snapshots.dry_run", str(folder), *CASES]
    done = subprocess.run(command, input="", capture_output=True, text=True, check=False, cwd=ROOT, env=env)
    if done.returncode:
        pytest.fail(done.stdout + done.stderr, pytrace=False)
    return json.loads((folder / "result.json").read_bytes())


def test_hosts_get_what_is_expected(result):
    found = {
        file: text
        for name, texts in result["texts"].items()
        for file, text in layout.files(name, texts).items()
        if OTHER_FOLDER or file in STORED
    }
    if os.environ.get(UPDATE):
        for file in EXPECTED.glob("*/*.txt"):
            file.unlink()
        for name, text in found.items():
            (EXPECTED / name).parent.mkdir(parents=True, exist_ok=True)
            (EXPECTED / name).write_bytes(text.encode())
    expected = {str(file.relative_to(EXPECTED)): file.read_bytes().decode() for file in EXPECTED.glob("*/*.txt")}
    pairs = {
        name: [one.get(name, "").splitlines(True) for one in (expected, found)] for name in sorted(expected | found)
    }
    if diff := "".join(line for name, pair in pairs.items() for line in difflib.unified_diff(*pair, name, "rendered")):
        pytest.fail(f"{diff}\nIf this change is meant, run: {UPDATE}=1 pytest tests/static/snapshots", pytrace=False)


def test_each_template_is_rendered(result):
    """If this fails, use the template's feature in one of tests/static/snapshots/inventories."""
    templates = {file for file in ROOT.glob("roles/*/templates/**/*") if file.is_file()}
    assert sorted(templates - set(map(Path, result["opened"]))) == []


def test_each_inventory_has_a_case():
    assert set(SHIPPED.iterdir()) <= {case.inventory for case in CASES.values()}


@pytest.mark.parametrize("case", [name for name in CASES if CASES[name].inventory.parent == OWN])
def test_the_roles_accept_the_inventory(case, tmp_path):
    """The snapshots skip the roles' rules. tests/static/inventory checks the other inventories."""
    inventory = fakes.project(CASES[case], tmp_path)
    status, failures = run_playbook("ansible/validate.yml", inventory, "--limit", "node1,node3")
    assert status == 0, "\n".join(text for texts in failures.values() for text in texts)
