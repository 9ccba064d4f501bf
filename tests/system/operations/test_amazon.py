"""An instance of an Auto Scaling group becomes an app host and is removed again.

moto takes the place of AWS, and a host of the lab that of the instance.
"""

import json
import math
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from freehold.connect import playbooks
from tests import ROOT
from tests.integration.aws.amazon import REGION, Amazon
from tests.integration.aws.conftest import IMAGE, tags
from tests.support import deploys, figures, health, ledger
from tests.support.orders import Load
from tests.support.site import Site
from tests.system.operations.test_hosts import SERVICE, SKUS, first_request

HOST = "instance1"
# The folder of the inventory names the environment on AWS.
NAME = "freehold-lab"
GROUP = f"{NAME}-app"


@pytest.fixture
def amazon(site: Site) -> Iterator[Amazon]:
    """Have an account with the group, which is empty, in a subnet whose first free address ends in 100."""
    amazon = Amazon()
    ec2 = amazon.client("ec2")
    network = ec2.create_vpc(CidrBlock=f"{site.lab.prefix}.0/24")["Vpc"]["VpcId"]
    place = {"AvailabilityZone": f"{REGION}c", "CidrBlock": f"{site.lab.prefix}.96/28"}
    subnet = ec2.create_subnet(VpcId=network, **place)["Subnet"]["SubnetId"]
    ec2.create_launch_template(LaunchTemplateName=GROUP, LaunchTemplateData={"ImageId": IMAGE})
    borne = {"freehold": NAME, "tier": "app"}
    amazon.client("autoscaling").create_auto_scaling_group(
        AutoScalingGroupName=GROUP,
        LaunchTemplate={"LaunchTemplateName": GROUP, "Version": "1"},
        MinSize=0,
        MaxSize=2,
        DesiredCapacity=0,
        VPCZoneIdentifier=subnet,
        Tags=[{"Key": key, "Value": value, "PropagateAtLaunch": True} for key, value in borne.items()],
    )
    yield amazon
    amazon.close()


@pytest.fixture
def inventory(tmp_path: Path) -> Path:
    """Return an inventory with the lab's hosts, whose app hosts beyond them are the group's."""
    # A copy with another name would have a state folder of its own, and none of the lab's hosts.
    folder = shutil.copytree(ROOT / "inventories/lab", tmp_path / "lab")
    group = {"instance_type": "c7i.large", "disk_gb": 30, "min": 0, "max": 2}
    provider = {"fleet_provider": "aws", "fleet_aws_region": REGION, "fleet_aws_app": group}
    (folder / "group_vars/all/zz_amazon.yml").write_text(yaml.safe_dump(provider), encoding="utf-8")
    source = yaml.safe_load((ROOT / "inventories/aws/app.aws_ec2.yml").read_text(encoding="utf-8"))
    source["filters"]["tag:freehold"] = NAME
    source["compose"]["fleet_volumes"] = "[]"
    (folder / "app.aws_ec2.yml").write_text(yaml.safe_dump(source), encoding="utf-8")
    return folder


@contextmanager
def machine(site: Site) -> Iterator[None]:
    """Have the lab make the host that the group's first instance is to be."""
    variables = yaml.safe_load((ROOT / "inventories/lab/group_vars/app.yml").read_text(encoding="utf-8"))
    variables |= {"zone": "c", "address": f"{site.lab.prefix}.100", "fleet_tier": "app"}
    file = ROOT / "inventories/lab/zz_drill.yml"
    file.write_text(yaml.safe_dump({"all": {"children": {"standby": {"hosts": {HOST: variables}}}}}), encoding="utf-8")
    try:
        deploys.make_hosts(HOST)
    finally:
        file.unlink()
    try:
        yield
    finally:
        site.lab.down(HOST)


@pytest.mark.slow("five minutes", "aws-host")
def test_an_instance_becomes_an_app_host_and_ends_its_requests_before_it_goes(
    site: Site, rate: float, amazon: Amazon, inventory: Path
) -> None:
    """By scale.yml, as in the lab; the group makes the instance, and ends the one that was chosen."""
    ledger.stock_up(site, SKUS)
    load = Load(site, SKUS, rate=rate / 2, name="amazon")
    report: dict[str, object] = {}
    declared = len(playbooks.variables("lab", "app", "zone"))

    def scale(**variables: object) -> float:
        started = time.monotonic()
        command = ["ansible-playbook", "-i", str(inventory), "-e", json.dumps(variables), "ansible/scale.yml"]
        env = playbooks.environment(**amazon.environment)
        done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, cwd=ROOT)
        assert done.returncode == 0, done.stdout[-4000:]
        return round(time.monotonic() - started, 1)

    def instances() -> list[dict[str, object]]:
        found = amazon.client("ec2").describe_instances(
            Filters=[{"Name": "instance-state-name", "Values": ["running"]}]
        )
        return [each for reservation in found["Reservations"] for each in reservation["Instances"]]

    def events() -> None:
        began = time.time()
        report["come_s"] = scale(app_hosts=declared + 1, hosts_recorded=True)
        (instance,) = instances()
        assert (instance["PrivateIpAddress"], tags(instance)["state"]) == (f"{site.lab.prefix}.100", "present")
        scale(service=SERVICE, replicas=3)
        time.sleep(10)
        assert first_request(site, f"app-{instance['InstanceId']}", began) < math.inf
        report["go_s"] = scale(app_hosts=declared, hosts_recorded=True)
        assert instances() == []

    with machine(site):
        load.during(events)
    figures.keep("amazon", report | {"failed": len(load.failed), "p99_ms": load.quantile_ms(0.99)})
    assert not load.failed, load.complaint()
    assert ledger.check(site, load.accepted).faults == []
    health.wait_until_whole(site)
