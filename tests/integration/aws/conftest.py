"""An account in which tests run ansible/aws.yml and other playbooks. It is on a moto server on this machine."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from freehold.connect import playbooks
from tests import ROOT
from tests.integration.aws.amazon import Amazon, complaints
from tests.integration.aws.modules import IMAGE as IMAGE  # noqa: PLC0414
from tests.integration.aws.modules import Modules


class Account:
    """An account, and the playbooks on it."""

    def __init__(self, amazon: Amazon, folder: Path, name: str = "aws") -> None:
        self.name = name
        self.amazon = amazon
        self.folder = folder
        self.said: list[str] = []  # by the last playbook
        self.ec2 = amazon.client("ec2")
        self.autoscaling = amazon.client("autoscaling")
        public_key = folder / "key.pub"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(folder / "key")], check=True)
        self.variables = {
            "topology_state_dir": str(folder),
            "fleet_aws_public_key_file": str(public_key),
            "fleet_aws_image": IMAGE,
        }

    def play(self, playbook: str, inventory: str = "", **variables: object) -> set[tuple[str, str]]:
        """Run a playbook and return what it changed: host and task."""
        env = playbooks.environment(
            ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", ANSIBLE_LOAD_CALLBACK_PLUGINS="1", **self.amazon.environment
        )
        given = json.dumps(self.variables | variables)
        command = ["ansible-playbook", "-i", inventory or f"inventories/{self.name}", "-e", given, playbook]
        done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, cwd=ROOT)
        said: dict[str, Any] = json.loads(done.stdout[done.stdout.index("{\n") :])
        results = [
            (host, task["task"]["name"], result)
            for play in said["plays"]
            for task in play["tasks"]
            for host, result in task["hosts"].items()
        ]
        failed = [f"{host}: {task}: {result.get('msg')}" for host, task, result in results if result.get("failed")]
        if failed:
            pytest.fail("\n".join(failed))
        assert done.returncode == 0, done.stderr
        self.said = [str(result["msg"]) for _, _, result in results if "msg" in result]
        return {(host, task) for host, task, result in results if result.get("changed")}

    def hosts(self, *states: str) -> dict[str, dict[str, Any]]:
        """Return the instances of the inventory by the tag `Name`, or by identifier where they have none."""
        filters = [
            {"Name": "tag:freehold", "Values": [f"freehold-{self.name}"]},
            {"Name": "instance-state-name", "Values": list(states or ["running"])},
        ]
        found = [each for r in self.ec2.describe_instances(Filters=filters)["Reservations"] for each in r["Instances"]]
        return {tags(each).get("Name", each["InstanceId"]): each for each in found}

    def volumes(self) -> dict[str, dict[str, Any]]:
        """Return the volumes that outlive hosts, by their names."""
        found = self.ec2.describe_volumes(Filters=[{"Name": "tag-key", "Values": ["host"]}])["Volumes"]
        return {tags(each)["Name"]: each for each in found}

    def group(self) -> dict[str, Any]:
        """Return the group of app hosts."""
        (group,) = self.autoscaling.describe_auto_scaling_groups()["AutoScalingGroups"]
        return dict(group)


def tags(thing: dict[str, Any]) -> dict[str, str]:
    """Return a thing's tags as a dict."""
    return {tag["Key"]: tag["Value"] for tag in thing.get("Tags", [])}


@pytest.fixture(scope="module")
def account(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Account]:
    """Have an account in which somebody else has a network, and in which aws.yml has run once."""
    amazon = Amazon()
    account = Account(amazon, tmp_path_factory.mktemp("aws"))
    other = account.ec2.create_vpc(CidrBlock="10.40.0.0/16")["Vpc"]["VpcId"]
    account.ec2.create_tags(Resources=[other], Tags=[{"Key": "freehold", "Value": "freehold-other"}])
    account.ec2.create_security_group(GroupName="freehold-aws-edge", Description="another's", VpcId=other)
    account.play("ansible/aws.yml")
    yield account
    amazon.close()


@pytest.fixture
def modules(monkeypatch: pytest.MonkeyPatch) -> Iterator[Modules]:
    """Return an empty account for Freehold's own modules. All their requests must fit AWS's models."""
    amazon = Amazon()
    for name, value in amazon.environment.items():
        monkeypatch.setenv(name, value)
    yield Modules(amazon)
    amazon.close()
    assert complaints(amazon.requests) == set()
