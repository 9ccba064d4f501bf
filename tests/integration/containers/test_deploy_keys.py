"""A CI job releases its application with one secret, through real SSH servers and with the real Podman."""

import fcntl
import json
import os
import re
import subprocess
import sys
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.freehold.platform.plugins.filter.deploy_keys import deploy_key_rights

from freehold import paths
from freehold.compose.read import program
from freehold.connect import playbooks
from freehold.deploy import key_list, key_secret, sources
from freehold.errors import WrongValueError
from freehold.inventory import resolved
from freehold.model.deploy_keys import VARIABLE
from freehold_agent.releases.board import APPLIED, PREPARE, SWITCH
from freehold_agent.services.record import DECLARED
from tests import ROOT
from tests.integration.containers import key_hosts
from tests.integration.containers.key_hosts import Hosts
from tests.integration.containers.test_images import podman
from tests.integration.package.conftest import wheel
from tests.unit.compose.projects import Shop
from tests.unit.host_programs.test_etcd_client import Connection, connection

__all__ = ["connection", "wheel"]
pytestmark = pytest.mark.slow("three minutes", "containers")

LABEL = f"test={uuid.uuid4().hex[:8]}"
OLD = f"shop@sha256:{'0' * 64}"
SERVICES = """
web: {build: ., environment: {PASSWORD: "${PASSWORD:?}"},
      depends_on: {migrate: {condition: service_completed_successfully}}},
migrate: {build: ., command: migrate},
cache: {image: localhost/never-pulled, x-freehold: {port: 1}}
"""


@dataclass
class Job:
    """A checkout without .env, and the secret for its project."""

    hosts: Hosts
    folder: Path
    secret: str

    def environment(self) -> dict[str, str]:
        known = {name: value for name, value in os.environ.items() if not name.startswith(("FREEHOLD_", "PYTHON"))}
        # Compose is at hand, as on a runner.
        path = f"{self.hosts.folder}/bin:{Path(sys.executable).resolve().parent}:/usr/bin:/bin:/usr/sbin"
        return known | {"PATH": path, "FREEHOLD_CACHE": str(self.hosts.folder / "cache")}

    def start(self, *words: str) -> subprocess.Popen[str]:
        env = self.environment() | {key_secret.VARIABLE: self.secret, "PYTHONPATH": str(ROOT)}
        command = [sys.executable, "-m", "freehold", "release", *words]
        return subprocess.Popen(command, stdout=-1, stderr=subprocess.STDOUT, text=True, cwd=self.folder, env=env)

    def run(self, *words: str, status: int = 0) -> str:
        with self.start(*words) as process:
            said = process.communicate(timeout=200)[0]
        assert process.returncode == status, said
        assert self.secret not in said
        return said

    def change(self) -> None:
        (self.folder / "code").write_text(uuid.uuid4().hex, "utf-8")


@pytest.fixture
def job(tmp_path: Path, connection: Connection, monkeypatch: pytest.MonkeyPatch, capsys) -> Iterator[Job]:
    """Deploy the project as a controller would, and add its key with the real command."""
    shop = Shop(tmp_path / "shop")
    recipe = f"FROM scratch\nLABEL {LABEL}\nCOPY large /\nCOPY code /\n"
    shop.write({"Dockerfile": recipe, "large": os.urandom(2_000_000), "code": "1", ".env": "PASSWORD=1"})
    plan = shop.plan(SERVICES)
    written = sources.written(plan, plan.services[0].document)
    (shop.folder / ".env").unlink()
    entries = [one.entry for one in plan.applications]
    for entry in entries:
        entry["image"] = OLD
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/docker-compose").symlink_to(program.path())
    with key_hosts.running(tmp_path, connection) as hosts:
        images = dict.fromkeys(key_hosts.SERVICES, OLD)
        hosts.board.write_together(images, images, "ada", {})
        hosts.board.write_all({APPLIED + name: text for name, text in sources.noted(plan, written).items()})

        def variables(*_: str) -> dict[str, object]:
            file = key_list.file_of("")
            defaults = {VARIABLE: [], key_list.NETWORKS: [], key_list.ANYWHERE: False}
            return defaults | (yaml.safe_load(file.read_bytes()) if file.exists() else {})

        def play(*_: str) -> None:
            hosts.apply(deploy_key_rights(variables()[VARIABLE], [*entries, {"name": "blog"}], {"shop": entries}))

        known = {name: SimpleNamespace(project="shop" * (name != "blog")) for name in key_hosts.SERVICES}
        monkeypatch.setattr(paths, "inventory", lambda _: tmp_path / "inventory")
        monkeypatch.setattr(resolved, "platform", lambda _: hosts.platform())
        monkeypatch.setattr(resolved, "services", lambda _: known)
        monkeypatch.setattr(playbooks, "first", variables)
        monkeypatch.setattr(playbooks, "play", play)
        key_list.add("", "shop", "")
        yield Job(hosts, shop.folder, capsys.readouterr().out.strip())
    if made := podman("images", "--quiet", "--all", f"--filter=label={LABEL}").split():
        podman("rmi", "--force", "--ignore", *made)


def test_a_job_releases_its_project_in_the_order_of_a_deploy(job: Job) -> None:
    board, (a, b) = job.hosts.board, job.hosts.registries.values()
    assert re.fullmatch(r"[\w+/=.]{8,3000}", job.secret)
    assert "sent 2.0 MB" in job.run()
    first = board.image("shop-web")
    assert first.startswith("ci/shop@")
    assert board.images() == {"shop-web": first, "shop-migrate": first, "shop-cache": OLD, "blog": OLD}
    steps = job.hosts.steps
    assert steps.index((PREPARE, "shop-migrate")) < steps.index((SWITCH, "shop-web"))

    job.change()
    assert "sent 0.0 MB" in job.run()
    assert (second := board.image("shop-web")) != first
    assert (a.holds(second), b.holds(second)) == (True, True)
    assert board.history("shop-web")[-1]["by"] == "key:shop"
    # A converge deploys the inventory's image only if it differs from this one.
    assert board.images(DECLARED) == dict.fromkeys(key_hosts.SERVICES, OLD)

    job.change()
    job.hosts.failure = "KeyError: 'SIGNING_KEY'"
    assert "KeyError: 'SIGNING_KEY'\nAll hosts have the previous image again." in job.run(status=1)
    assert board.image("shop-web") == second


def test_a_failed_release_does_not_take_back_the_image_of_a_service_with_a_volume(job: Job) -> None:
    for file in job.hosts.folder.glob("*/releases.json"):
        file.write_text(json.dumps(json.loads(file.read_bytes()) | {"keep_files": ["shop-web"]}), "utf-8")
    board = job.hosts.board
    job.run()
    first = board.image("shop-web")
    # Then `freehold rollback` takes them back together.
    assert board.history("shop-web")[-1]["at"] == board.history("shop-migrate")[-1]["at"]
    job.change()
    job.hosts.failure = "Table 'orders' is marked as crashed"
    assert "shop-web keeps the new image" in job.run(status=1)
    assert board.image("shop-web") != first == board.image("shop-migrate") == board.history("shop-web")[-1]["before"]
    assert board.images(DECLARED) == dict.fromkeys(key_hosts.SERVICES, OLD)


def test_the_leader_gets_the_wish_for_a_canary(job: Job) -> None:
    """test_canary.py has the canary itself."""
    assert "A canary compares hosts, but shop-web runs on only one" in job.run("--canary", status=1)
    assert (job.hosts.steps, job.hosts.board.image("shop-web")) == ([], OLD)


def test_other_changes_stop_the_job_unless_it_wants_only_the_images(job: Job) -> None:
    file, recipe = job.folder / "compose.yaml", job.folder / "Dockerfile"
    recipe.write_text(recipe.read_text("utf-8") + "VOLUME /data\n", "utf-8")
    assert "the image of web: VOLUME /data\n" in job.run(status=1)
    file.write_text(file.read_text("utf-8").replace("command: migrate", "command: other"), "utf-8")
    assert "compose.yaml: services.migrate.command\nNothing is released" in job.run(status=1)
    assert job.hosts.steps == []
    assert "These changes are not applied." in job.run("--only-images")
    assert job.hosts.board.image("shop-web") != OLD


def test_a_job_goes_on_without_hosts_that_are_down_or_have_another_key(job: Job) -> None:
    for name in "ac":
        job.hosts.stop(name)
    job.hosts.start("c")
    said = job.run()
    assert "c: It has another host key" in said
    assert "Only b got the image" in said
    assert "Accepted" not in (job.hosts.folder / "c/sshd.log").read_text("utf-8")
    job.hosts.stop("d")
    assert "No host can release." in job.run(status=3)


def test_a_job_waits_for_a_playbook(job: Job) -> None:
    with (job.hosts.folder / "a/turn").open("w") as lock, job.start() as process:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert process.stdout
        assert "Waiting for an operator's playbook.\n" in process.stdout
        assert job.hosts.steps == []
        fcntl.flock(lock, fcntl.LOCK_UN)
        assert "shop-web runs ci/shop@" in process.stdout.read()


def test_keys_of_services_are_added_replaced_and_revoked(job: Job, capsys) -> None:
    with pytest.raises(WrongValueError, match="a key for something else"):
        key_list.add("", "blog", "shop")
    blogs = []
    for _ in range(2):
        key_list.add("", "blog", "")
        blogs.append(Job(job.hosts, job.folder, capsys.readouterr().out.strip()))
    image = podman("build", "--quiet", str(job.folder)).split()[-1]
    assert "It refuses the key." in blogs[0].run(f"--image={image}", status=3)
    assert "--image is missing" in blogs[1].run(status=2)
    assert "blog runs ci-services/blog@" in blogs[1].run(f"--image={image}")
    key_list.revoke("", "shop")
    assert "It refuses the key." in job.run(status=3)
    key_list.show("")
    assert capsys.readouterr().out.splitlines()[-1].split()[:3] == ["blog", "blog", "ci-services/blog"]


def test_a_key_has_no_shell_and_no_tunnel(job: Job) -> None:
    with key_secret.Secret.of(job.secret).log_ins() as log_ins:
        program, *options, address = log_ins["a"]

        def refusal(*words: str) -> str:
            done = subprocess.run([program, *options, *words], input="", capture_output=True, text=True, check=False)
            assert (bool(done.returncode), done.stdout) == (True, "")
            return done.stderr

        for command in ("", "id", "machine; id", '"$(id)"', "machine --help"):
            assert "works only with `freehold release`" in refusal(address, command)
        assert "stdio forwarding failed" in refusal(f"-W{job.hosts.registries['a'].address}", address)


def test_the_commands_of_the_github_action(job: Job, wheel: Path, tmp_path: Path) -> None:
    action = yaml.safe_load((ROOT / "docs/ci/action.yml").read_bytes())
    inputs = {name: one.get("default") for name, one in action["inputs"].items()}
    inputs |= {"key": job.secret, "folder": job.folder.name, "engine": "podman", "only-images": "true"}

    python, *steps = action["runs"]["steps"]
    assert python["with"]["python-version"] == (ROOT / ".python-version").read_text().strip()

    def filled(text: str) -> str:
        text = text.replace("${{ steps.python.outputs.python-path }}", sys.executable)
        return re.sub(r"\$\{\{ inputs\.([\w-]+) \}\}", lambda found: inputs[found[1]], text)

    runner = {"RUNNER_TEMP": str(tmp_path), "GITHUB_ACTION_PATH": str(wheel.parent / "clone/docs/ci")}
    for step in steps:
        assert "${{" not in step["run"], "an input would be a part of the script"
        env = job.environment() | runner | {name: filled(text) for name, text in step.get("env", {}).items()}
        folder = tmp_path / filled(step.get("working-directory", ""))
        subprocess.run([step["shell"], "-eo", "pipefail", "-c", step["run"]], cwd=folder, env=env, check=True)
    assert job.hosts.board.image("shop-web").startswith("ci/shop@")


def test_the_commands_for_gitlab(job: Job, wheel: Path) -> None:
    script = yaml.safe_load((ROOT / "docs/ci/gitlab-ci.yml").read_bytes())["release"]["script"]
    variables = {key_secret.VARIABLE: job.secret, "FREEHOLD_SOURCE": str(wheel), "TMPDIR": str(job.hosts.folder)}
    subprocess.run(["sh", "-ec", "\n".join(script)], cwd=job.folder, env=job.environment() | variables, check=True)
    assert job.hosts.board.image("shop-web").startswith("ci/shop@")
