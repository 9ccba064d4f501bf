"""The role base gives deploy keys their account on Debian 13, with its SSH server and its sudo."""

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.lab import images
from freehold.lab.podman import podman
from freehold.model.deploy_keys import ACCOUNT
from tests.integration.containers.host import Host
from tests.static.inventory.conftest import PREFIX, Inventory, run_playbook

pytestmark = pytest.mark.slow("one minute", "containers")

PODMAN = f"{'sudo ' * bool(os.geteuid())}env CONTAINERS_CONF={paths.cache_folder() / 'containers.conf'} podman"
# It has no systemd, so the test writes the server's configuration without the role's reload.
SSHD = {"src": str(paths.ROLES / "base/templates/sshd.conf.j2"), "dest": "/etc/ssh/sshd_config.d/10-freehold.conf"}
TASKS = [
    {"import_role": {"name": "base", "tasks_from": "deploy_keys"}},
    {"freehold.platform.config_files": {"files": [SSHD]}},
]


@pytest.fixture
def host(tmp_path: Path) -> Iterator[Host]:
    found = Host(f"freehold-keys-{os.getpid()}", tmp_path)
    images.import_base(image := images.base_image_name())
    podman("run", "--detach", f"--name={found.name}", "--network=none", image, "sleep", "infinity")
    try:
        found.ask("ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key; mkdir -p /run/sshd")
        yield found
    finally:
        podman("rm", "--force", "--time=0", found.name)


def apply(host: Host, keys: list[dict[str, object]]) -> None:
    (python := host.folder / "python").write_text(f"#!/bin/sh\nexec {PODMAN} exec -i {host.name} python3\n", "utf-8")
    python.chmod(0o755)
    inventory = Inventory(host.folder)
    inventory.everywhere |= {"topology_deploy_keys": keys, "topology_deploy_networks": ["0.0.0.0/0"]}
    inventory.everywhere |= {"ansible_python_interpreter": str(python), "ansible_connection": "local"}
    inventory.everywhere |= {"ansible_pipelining": True, "ansible_become": False}
    (play := host.folder / "play.yml").write_text(
        yaml.safe_dump([{"hosts": "app1", "gather_facts": False, "tasks": TASKS}])
    )
    assert run_playbook(str(play), inventory.write()) == (0, {})


def test_a_key_reaches_its_program_as_root_and_nothing_else(host: Host, tmp_path: Path) -> None:
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "ci"], check=True)
    apply(host, [{"name": "ci", "services": ["orders-api"], "public_key": (tmp_path / "ci.pub").read_text("utf-8")}])

    def ssh(command: str) -> subprocess.CompletedProcess[str]:
        options = ["-Fnone", f"-i{tmp_path}/ci", f"-oProxyCommand={PODMAN} exec -i {host.name} /usr/sbin/sshd -i"]
        options += ["-oBatchMode=yes", "-oStrictHostKeyChecking=accept-new", f"-oUserKnownHostsFile={tmp_path}/known"]
        words = ["ssh", *options, f"{ACCOUNT}@host", command]
        return subprocess.run(words, input="", capture_output=True, text=True, check=False)

    assert json.loads((done := ssh("machine")).stdout or "{}").get("machine") == os.uname().machine, done.stderr
    assert "cannot lead a release" in ssh("show").stderr
    for command in ("", "id", '"; id; "', "$(id)"):
        assert "works only with `freehold release`" in ssh(command).stderr
    assert host.ask(f"sudo -l -U {ACCOUNT} | grep NOPASSWD").split("NOPASSWD: ")[1:] == [
        "/usr/local/lib/freehold/deploy-key /etc/freehold/deploy-keys.json *"
    ]
    assert host.ask(f"find / -xdev -user {ACCOUNT}") == ""

    for address, allowed in (("203.0.113.40", f"allowusers {ACCOUNT}"), (f"{PREFIX}.1", ""), ("127.0.0.1", "")):
        assert host.ask(f"/usr/sbin/sshd -T -C user=admin,host=h,addr={address} | sed -n /^allowusers/p") == allowed

    apply(host, [])
    assert "Permission denied" in ssh("machine").stderr
    assert host.ask("ls /etc/sudoers.d /etc/freehold /usr/local/lib/freehold | grep deploy || true") == ""
