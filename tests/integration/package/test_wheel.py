"""`pip install` provides the command `freehold` and the collection `freehold.platform`, without a checkout."""

import ast
import json
import re
import shutil
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from collections.abc import Iterator
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement

from freehold import __version__, paths
from freehold.connect.playbooks import KNOWN_WARNING
from freehold.dev.testing import tracked
from freehold.operations.init.project import create
from freehold.state import specs
from tests.integration.package.conftest import Installed

# Modules that need no requirement: the package's own, those of the clone's commands, and one that hosts have.
PROVIDED = {*sys.stdlib_module_names, "ansible_collections", "dashboards", "freehold", "psycopg2", "tests"}
PLATFORM = "ansible_collections/freehold/platform"
SERVERS_FIRST_IMAGE = f"orders@sha256:{'0' * 64}"


def test_the_wheel_has_every_role_plugin_and_playbook(wheel: Path) -> None:
    """Folders of the repository are mapped to those of the collection by links; only tests of roles are left out."""
    with zipfile.ZipFile(wheel) as archive:
        names = set(archive.namelist())
    folders = {
        "ansible/plugins/": "plugins/",
        "ansible/": "playbooks/",
        "freehold_agent/": "plugins/module_utils/freehold_agent/",
    }
    wanted = {
        re.sub("^(" + "|".join(folders) + ")", lambda found: folders[found[0]], name)
        for name in tracked("roles", "ansible/*.yml", "ansible/plugins", "freehold_agent")
        if "/molecule/" not in name and not name.startswith("ansible/collections/")
    } - {"plugins/module_utils/freehold_agent"}
    for link in [name for name in wanted if (paths.HOME / name).is_dir()]:
        wanted ^= {link, *(f"{link}/{file.name}" for file in (paths.HOME / link).iterdir())}
    assert wanted
    assert {f"{PLATFORM}/{name}" for name in wanted} - names == set()
    assert [name for name in names if "/molecule/" in name or name.endswith((".pyc", "vault.yml"))] == []


def test_the_wheel_has_every_module_but_those_for_developers(wheel: Path) -> None:
    """pyproject.toml lists the packages one by one."""
    with zipfile.ZipFile(wheel) as archive:
        assert set(tracked("freehold")) - set(archive.namelist()) == set(tracked("freehold/dev"))


def test_ansible_galaxy_builds_the_same_collection(wheel: Path, tmp_path: Path) -> None:
    """With the commands of docs/contributing.md#roles."""
    subprocess.run(["cp", "-rL", paths.COLLECTION, tmp_path / "collection"], check=True)
    subprocess.run(["ansible-galaxy", "collection", "build", "collection"], check=True, cwd=tmp_path)
    (built,) = tmp_path.glob("*.tar.gz")
    with tarfile.open(built) as archive, zipfile.ZipFile(wheel) as package:
        wanted = {name.removeprefix(f"{PLATFORM}/") for name in package.namelist() if name.startswith(PLATFORM)}
        assert "playbooks/site.yml" in wanted
        assert wanted - set(archive.getnames()) <= {"galaxy.yml"}  # it becomes MANIFEST.json


def test_the_command_and_the_wheel_have_one_version(wheel: Path, installed: Installed, tmp_path: Path) -> None:
    assert wheel.name.startswith(f"freehold-{__version__}-")
    assert installed.run("freehold", "--version", cwd=tmp_path).stdout == f"freehold {__version__}\n"


def test_versions_agree() -> None:
    """Of the package and the collection, and of what they require and what is tested."""
    project = tomllib.loads((paths.HOME / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    galaxy = yaml.safe_load((paths.HOME / "ansible/collections" / PLATFORM / "galaxy.yml").read_text(encoding="utf-8"))
    assert galaxy["version"] == __version__
    pinned = dict(re.findall(r"^([\w.-]+)==(\S+)", (paths.HOME / "requirements.txt").read_text(), re.MULTILINE))
    required = [Requirement(line) for line in project["dependencies"]]
    assert [str(one) for one in required if not one.specifier.contains(pinned[one.name.lower()])] == []


def _imported(source: str) -> Iterator[str]:
    """Yield the names of the packages that a module imports."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            yield node.module.partition(".")[0]


def test_the_package_requires_what_it_imports(wheel: Path) -> None:
    """The environment of the tests has more, so a missing requirement would not be noticed there."""
    project = tomllib.loads((paths.HOME / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    required = {Requirement(line).name.lower() for line in project["dependencies"]} | {"ansible-core"}
    known = packages_distributions()
    with zipfile.ZipFile(wheel) as archive:
        modules = [name for name in archive.namelist() if name.endswith(".py") and "/app/" not in name]
        missing = {
            (name, imported)
            for name in modules
            if "/roles/" not in name and "/freehold_agent/" not in name  # they run on hosts
            for imported in _imported(archive.read(name).decode())
            if imported not in PROVIDED and not required & {one.lower() for one in known.get(imported, [])}
        }
    assert len(modules) > 100
    assert missing == set()


def test_a_project_keeps_its_secrets_out_of_git(shop: Path) -> None:
    """All that `freehold` generates there."""
    subprocess.run(["git", "init", "--quiet"], check=True, cwd=shop)
    for name in (".state/shop-abc123/secrets.yml", ".state/production/pki/ca.key"):
        (shop / name).parent.mkdir(parents=True)
        (shop / name).touch()
    listed = subprocess.run(["git", "status", "--short"], capture_output=True, text=True, check=True, cwd=shop).stdout
    assert sorted(line[3:] for line in listed.splitlines()) == [".gitignore", "ansible.cfg", "inventories/"]


@pytest.fixture(scope="module")
def secrets(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return the option that gives an inventory of servers the secrets of its vault and its first image."""
    file = tmp_path_factory.mktemp("secrets") / "secrets.yml"
    known = dict.fromkeys(specs.secrets(), "made-up-only-for-a-test")
    file.write_text(yaml.safe_dump({**known, "topology_service_images": {"orders": SERVERS_FIRST_IMAGE}}))
    return f"@{file}"


def test_plain_ansible_runs_the_collection(installed: Installed, shop: Path) -> None:
    """Without `freehold`, and in a folder without an ansible.cfg."""
    inventory = str(shop / "inventories/lab")
    command = ("ansible-playbook", "-i", inventory, "--syntax-check", "freehold.platform.site")
    done = installed.run(*command, cwd=shop.parent, **KNOWN_WARNING)
    assert done.returncode == 0, done.stdout + done.stderr
    assert f"{installed.packages}/{PLATFORM}/playbooks/site.yml" in done.stdout
    # Hosts that must restart get into groups that are not there yet.
    assert [line for line in done.stderr.splitlines() if "pattern, ignoring: roll_" not in line] == []


def test_only_new_and_empty_folders_become_projects(installed: Installed, shop: Path) -> None:
    """A project in which somebody works stays as it is."""
    (shop / "ansible.cfg").write_text("# changed\n", encoding="utf-8")
    done = installed.run("freehold", "init", "shop", cwd=shop.parent)
    assert (done.returncode, done.stdout) == (2, "")
    assert done.stderr.startswith(
        "NAME must be a new or empty folder (shop contains .gitignore, ansible.cfg, inventories"
    )
    assert (shop / "ansible.cfg").read_text(encoding="utf-8") == "# changed\n"
    done = installed.run("freehold", "init", "shop/ansible.cfg", cwd=shop.parent)
    assert (done.returncode, done.stdout) == (2, "")
    assert "(shop/ansible.cfg is a file)" in done.stderr


def test_commands_outside_a_project_say_how_to_create_one(installed: Installed) -> None:
    """Help works everywhere, and has no command that needs a clone."""
    done = installed.run("freehold", "status", cwd=installed.folder)
    assert (done.returncode, done.stdout) == (2, "")
    assert "Create one with `freehold init shop`" in done.stderr
    shown = installed.run("freehold", "--help", cwd=installed.folder).stdout
    assert "\n  init " in shown
    assert "test-full" not in shown
    assert "--inventory" in installed.run("freehold", "status", "--help", cwd=installed.folder).stdout


def test_a_copied_inventory_has_the_hosts_that_scaling_recorded(installed: Installed, shop: Path) -> None:
    """Ansible finds its plugin in the installed collection."""
    shutil.copytree(shop / "inventories/example", shop / "inventories/copied")
    state = shop / ".state/copied"
    state.mkdir(parents=True)
    host = {"name": "app9", "zone": "a", "address": "198.51.100.70", "state": "present"}
    (state / "hosts.json").write_text(json.dumps({"app": [host]}), encoding="utf-8")
    script = "from freehold.connect.playbooks import variables; print(variables('copied', 'app9', 'address'))"
    done = installed.run("python", "-c", script, cwd=shop)
    assert done.stdout == "{'app9': {'address': '198.51.100.70'}}\n", done.stderr


def test_the_package_has_the_tests_that_end_up(installed: Installed) -> None:
    """`freehold up` places orders at its end."""
    sources = installed.packages / "freehold/sources"
    command = ("python", "-m", "pytest", "-q", "-p", "no:cacheprovider", "--collect-only", "tests/smoke")
    done = installed.run(*command, cwd=sources)
    assert done.returncode == 0, done.stdout
    assert "test_orders_placed_at_once_all_settle_once" in done.stdout


def test_a_new_project_is_valid(installed: Installed, shop: Path) -> None:
    """As soon as it has secrets and an image; nothing of this checkout is used."""
    made = installed.run("freehold", "secrets", cwd=shop)
    assert made.returncode == 0, made.stderr
    (state,) = (path.parent for path in (shop / ".state").glob("shop-*/secrets.yml") if path.stat().st_size)
    (state / "images.json").write_text(f'{{"orders": "{SERVERS_FIRST_IMAGE}"}}', encoding="utf-8")
    done = installed.run("freehold", "validate", cwd=shop / "inventories")
    assert done.returncode == 0, done.stdout + done.stderr
    log = (state / "log/validate.log").read_text(encoding="utf-8")
    assert "failed=0" in log
    assert str(paths.HOME) not in log


def test_an_empty_folder_becomes_a_project_whose_commands_need_no_settings(
    installed: Installed, tmp_path: Path
) -> None:
    """Nothing listens on port 1, so the test writes the inventory itself."""
    (folder := tmp_path / "platform").mkdir()
    env = {"HOME": str(tmp_path), "ANSIBLE_SSH_COMMON_ARGS": "-F none -o Port=1", "ANSIBLE_SSH_RETRIES": "0"}
    answers = ("--hosts=::1", "--domain=example.com", "--vip=dns", "--alerts=none", "--offsite=none")
    assert "`ssh root@::1` must work" in installed.run("freehold", "init", *answers, cwd=folder, **env).stderr
    assert list(folder.iterdir()) == []

    create(folder, "production")
    shutil.copytree(paths.HOME / "inventories/example", inventory := folder / "inventories/production")
    (password := tmp_path / ".freehold-production").write_text("made up", "utf-8")
    (vault := inventory / "group_vars/all/vault.yml").write_text("needs_secret: made-up\n", "utf-8")
    subprocess.run(["ansible-vault", "encrypt", f"--vault-password-file={password}", vault], input=b"", check=True)
    done = installed.run("freehold", "secrets", "list", cwd=folder, **env)
    assert done.returncode == 0, done.stderr
    password.unlink()
    assert "inventories/production" in installed.run("freehold", "secrets", "list", cwd=folder, **env).stderr
