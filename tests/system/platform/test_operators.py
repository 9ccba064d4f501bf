"""Two people operate one environment, each with a state folder of their own."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.inventory import resolved
from freehold.running import revisions
from tests import ROOT
from tests.support import deploys
from tests.support.site import PATIENCE_SECONDS, Site


@contextmanager
def operator(site: Site, folder: Path, *commands: str) -> Iterator[subprocess.Popen[str]]:
    """Start a playbook that takes its turn with this state folder, and then runs commands in it."""
    folder.mkdir(exist_ok=True)
    tasks = [{"name": "Work", "ansible.builtin.shell": {"cmd": one, "chdir": str(folder)}} for one in commands]
    work = {"hosts": "all[0]", "tasks": [{"block": tasks, "delegate_to": "localhost"}]}
    # Twice, as in a playbook that imports both site.yml and deploy.yml.
    plays = [*({"import_playbook": str(ROOT / "ansible/turn.yml")} for _ in range(2)), work]
    playbook = folder.with_suffix(".yml")
    playbook.write_text(yaml.safe_dump(plays), encoding="utf-8")
    given = json.dumps({"topology_state_dir": str(folder)})
    command = ["ansible-playbook", "-i", f"inventories/{site.inventory}", "-e", given, str(playbook)]
    pipe, env = subprocess.PIPE, playbooks.environment(PYTHONUNBUFFERED="1")
    with subprocess.Popen(command, stdout=pipe, stderr=subprocess.STDOUT, text=True, env=env, cwd=ROOT) as process:
        try:
            yield process
        finally:
            process.kill()


def ends_well(process: subprocess.Popen[str]) -> None:
    """Wait for a playbook, which must succeed."""
    printed = process.communicate(timeout=PATIENCE_SECONDS)[0]
    assert process.returncode == 0, deploys.complaint(printed)


def stopped_at_the_lock(recap) -> bool:
    """Only the check of the inventory's names comes before the lock."""
    return all(seen.ok <= 1 and not seen.changed for seen in recap.values())


def line_of(process: subprocess.Popen[str], *beginnings: str) -> str:
    """Return the next line that begins in one of these ways."""
    assert process.stdout is not None
    return next(line for line in process.stdout if line.startswith(beginnings))


def test_the_second_waits_and_then_has_what_the_first_changed(site: Site, tmp_path: Path) -> None:
    """Both start with an empty folder. The first one's turn ends with its process, even if that is killed."""
    first, second, record = tmp_path / "first", tmp_path / "second", site.lab.state / "hosts.json"
    before = record.read_text(encoding="utf-8") if record.exists() else "{}"
    change = f"printf %s '{before} ' > hosts.json"
    with operator(site, first, change, "timeout 120 sh -c 'until test -e end; do sleep 0.2; done'") as working:
        try:
            line_of(working, "changed: ")
            with operator(site, second, "true") as waiting:
                said = line_of(waiting, "Waiting for", "TASK [Work]")
                assert said.startswith("Waiting for first.yml of ")
                assert f"process {working.pid}" in said
                assert not (second / "pki").exists()
                working.kill()
                working.wait()
                ends_well(waiting)
        finally:
            (first / "end").touch()
    assert (second / "hosts.json").read_text(encoding="utf-8") == f"{before} "
    key = (site.lab.state / "pki/ca.key").read_text(encoding="ascii")
    assert (second / "pki/ca.key").read_text(encoding="ascii") == key
    assert (second / "pki/ca.key").stat().st_mode & 0o077 == 0


def test_a_controller_without_the_authority_changes_nothing(site: Site, tmp_path: Path) -> None:
    """Without the passphrase it cannot read the hosts' copy. A new authority would stop all services."""
    recap, _, printed = deploys.converge(
        "-e", json.dumps({"topology_state_dir": str(tmp_path), "backup_passphrase": ""})
    )
    assert "copy the folder from the controller that installed them" in " ".join(printed.split())
    assert stopped_at_the_lock(recap)
    assert not (tmp_path / "pki").exists()


def test_an_outdated_vault_changes_nothing(site: Site) -> None:
    """It would undo a rotation of the secrets."""
    given = {"backup_passphrase": "from before the last rotation", "backup_passphrases_previous": []}
    recap, _, printed = deploys.converge("-e", json.dumps(given), "--limit", site.groups["data"][0])
    assert "get the new vault" in " ".join(printed.split())
    assert stopped_at_the_lock(recap)


def test_an_inventory_that_is_behind_changes_nothing(site: Site, tmp_path: Path) -> None:
    """A colleague has applied one more file."""
    platform, own = resolved.platform(site.inventory), paths.inventory(site.inventory)
    revisions.Revisions.of(site.inventory).note()
    colleague = revisions.Revisions(own, tmp_path, platform.log_ins("etcd"))
    colleague.note(revisions.checksums(own) | {"group_vars/all/new.yml": "1"})
    try:
        recap, _, printed = deploys.converge()
        assert "it lacks changes in group_vars/all/new.yml." in " ".join(printed.split())
        assert stopped_at_the_lock(recap)
    finally:
        revisions.Revisions.of(site.inventory).note()
