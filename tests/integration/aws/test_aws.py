"""The resources on AWS after ansible/aws.yml, after scaling and after a loss, the permissions for it, and the removal.

The tests depend on their order: each one continues with the account as the previous one left it.
"""

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold.connect import playbooks
from freehold.operations.platform.host_autoscaler import Group, Step, Wanted, step
from tests import ROOT
from tests.integration.aws.amazon import REGION, Request, complaints
from tests.integration.aws.conftest import Account, tags
from tests.integration.aws.permissions import denied
from tests.static.inventory.conftest import run_playbook, variables

pytestmark = pytest.mark.slow("nine minutes", "aws-nine")

FIXED = {"edge1", "edge2", "ops1", "ops2", "data1", "data2", "data3"}
CREATE_HOST = "fleet : Create, start or remove the host"


def network(account: Account) -> str:
    """Return the inventory's network."""
    (found,) = account.ec2.describe_vpcs(Filters=[{"Name": "tag:freehold", "Values": ["freehold-aws"]}])["Vpcs"]
    return str(found["VpcId"])


def of_network(account: Account) -> list[dict[str, Any]]:
    """Return the filter for what is in the inventory's network."""
    return [{"Name": "vpc-id", "Values": [network(account)]}]


def users_address(account: Account) -> dict[str, Any]:
    """Return the address by which users come."""
    (found,) = account.ec2.describe_addresses(Filters=[{"Name": "tag:Name", "Values": ["freehold-aws-edge"]}])[
        "Addresses"
    ]
    assert tags(found)["freehold"] == "freehold-aws"
    return dict(found)


def role_policy(account: Account, tier: str) -> list[dict[str, Any]]:
    """Return the statements of what a tier's hosts may do."""
    iam, role = account.amazon.client("iam"), f"freehold-aws-{REGION}-{tier}"
    names = iam.list_role_policies(RoleName=role)["PolicyNames"]
    documents = [iam.get_role_policy(RoleName=role, PolicyName=name)["PolicyDocument"] for name in names]
    return [statement for document in documents for statement in document["Statement"]]


def test_what_cannot_be_is_refused_in_words_before_amazon_is_asked(tmp_path: Path) -> None:
    """All of it at once, each with its variable."""
    given = {
        "topology_state_dir": str(tmp_path),
        "fleet_aws_public_key_file": str(tmp_path / "none.pub"),
        "fleet_aws_zones": {"a": "eu-central-1a", "b": "eu-central-1c"},
        "fleet_aws_region": "eu-central-2",
        "fleet_aws_network": "",
        "fleet_aws_app": {"instance_type": "c7i.large", "disk_gb": 30, "min": 3, "max": 2},
        "fleet_aws_target_groups": ["edge"],
        "topology_addresses": dict.fromkeys(FIXED, "10.40.0.2"),
    }
    status, failures = run_playbook("ansible/aws.yml", ROOT / "inventories/aws/hosts.yml", "-e", json.dumps(given))
    assert status
    (said,) = [message for messages in failures.values() for message in messages]
    for name in (
        "fleet_aws_zones",
        "fleet_aws_image",
        "fleet_aws_network",
        "fleet_aws_public_key_file",
        "fleet_aws_app",
        "fleet_aws_target_groups",
    ):
        assert f"{name} " in said or f"{name}:" in said
    assert (
        "fleet_aws_zones: an AWS zone must end with the name of its zone in the inventory (eu-central-1c does not)"
        in said
    )
    assert "in eu-central-2 (it searches for those of freehold-aws in eu-central-1)" in said
    assert "edge1 must have an address from 10.40.0.4 to 10.40." in said


def test_each_tier_has_a_subnet_in_each_zone_and_only_edge_hosts_are_routed_from_outside(account: Account) -> None:
    """Private hosts go out by their own zone's gateway, so that no zone needs another."""
    subnets = account.ec2.describe_subnets(Filters=of_network(account))["Subnets"]
    places = {each["SubnetId"]: (tags(each)["tier"], each["AvailabilityZone"][-1]) for each in subnets}
    assert sorted(places.values()) == sorted(
        (tier, zone) for tier in ("app", "data", "edge", "ops", "replica", "shard", "broker") for zone in "abc"
    )
    gateways = {
        each["NatGatewayId"]: places[each["SubnetId"]]
        for each in account.ec2.describe_nat_gateways()["NatGateways"]
        if each["State"] == "available"
    }
    ways: dict[tuple[str, str], object] = {}
    for table in account.ec2.describe_route_tables(Filters=of_network(account))["RouteTables"]:
        out = [route for route in table["Routes"] if route.get("DestinationCidrBlock") == "0.0.0.0/0"]
        for association in table["Associations"]:
            if "SubnetId" in association:
                (route,) = out
                ways[places[association["SubnetId"]]] = gateways.get(route.get("NatGatewayId", ""), "outside")
    assert ways == {(tier, zone): "outside" if tier == "edge" else ("edge", zone) for tier, zone in places.values()}


def test_hosts_are_where_the_inventory_says_with_encrypted_disks_and_no_metadata_for_whoever_asks(
    account: Account,
) -> None:
    """Disks are encrypted with the inventory's own key, and the metadata service requires a session.

    Without a session, an attacker could trick a service into revealing the credentials of its host.
    """
    (alias,) = [
        each
        for each in account.amazon.client("kms").list_aliases()["Aliases"]
        if each["AliasName"] == "alias/freehold-aws"
    ]
    hosts = account.hosts()
    assert set(hosts) - FIXED == {each["InstanceId"] for each in account.group()["Instances"]}
    tiers = yaml.safe_load((ROOT / "inventories/aws/hosts.yml").read_text(encoding="utf-8"))["all"]["children"]
    said = {name: described for tier in tiers.values() for name, described in tier.get("hosts", {}).items()}
    for name in FIXED:
        host = hosts[name]
        assert host["PrivateIpAddress"] == said[name]["address"]
        assert host["Placement"]["AvailabilityZone"][-1] == said[name]["zone"]
        assert host["MetadataOptions"]["HttpTokens"] == "required"
        volumes = [device["Ebs"]["VolumeId"] for device in host["BlockDeviceMappings"]]
        for volume in account.ec2.describe_volumes(VolumeIds=volumes)["Volumes"]:
            assert volume["Encrypted"]
            assert volume["KmsKeyId"].endswith(alias["TargetKeyId"])
    (template,) = account.ec2.describe_launch_template_versions(
        LaunchTemplateName="freehold-aws-app", Versions=["$Latest"]
    )["LaunchTemplateVersions"]
    made_of = template["LaunchTemplateData"]
    assert made_of["MetadataOptions"]["HttpTokens"] == "required"
    (disk,) = made_of["BlockDeviceMappings"]
    assert disk["Ebs"]["Encrypted"]
    assert disk["Ebs"]["KmsKeyId"].endswith(alias["TargetKeyId"])


def test_security_groups_let_in_what_the_access_matrix_names_and_nothing_else(account: Account) -> None:
    """Users reach the edge; all others are reached by tiers that need it."""
    groups = {
        each["GroupId"]: each
        for each in account.ec2.describe_security_groups(Filters=of_network(account))["SecurityGroups"]
    }
    reached: dict[str, dict[str, set[int]]] = {}
    for group in groups.values():
        for rule in group["IpPermissions"]:
            names = [groups[pair["GroupId"]]["GroupName"] for pair in rule["UserIdGroupPairs"]]
            for source in [*names, *(each["CidrIp"] for each in rule["IpRanges"])]:
                vrrp = rule["IpProtocol"] == "112"
                ports = [112] if vrrp else range(rule["FromPort"], rule["ToPort"] + 1)
                reached.setdefault(group["GroupName"], {}).setdefault(source, set()).update(ports)
    assert reached["freehold-aws-edge"] == {
        "0.0.0.0/0": {80, 443, 7443},
        "10.40.16.0/20": {22},
        "freehold-aws-app": {8409},
        "freehold-aws-edge": {112, 8407, 8408},
        "freehold-aws-ops": {8405, 8406, 9100},
    }
    assert {443, 8443} & reached["freehold-aws-app"]["freehold-aws-edge"] == {8443}
    assert {5432, 5671, 2379, 2380} & reached["freehold-aws-data"]["freehold-aws-app"] == {5432, 5671, 2379}
    assert reached["freehold-aws-data"]["freehold-aws-edge"] == {9443}  # buckets
    assert [name for name, sources in reached.items() if "0.0.0.0/0" in sources] == ["freehold-aws-edge"]


def test_the_inventory_is_accepted_with_the_groups_hosts(account: Account) -> None:
    """For the hosts of the file and for those of the group."""
    assert account.play("ansible/validate.yml", "inventories/aws", **variables(account.folder)) == set()


def test_users_have_one_address_which_edge_hosts_may_lead_to_themselves_and_no_other(account: Account) -> None:
    """Each edge host has a second address for it, and goes out by one that Amazon gives and counts against no quota."""
    door = users_address(account)
    (look, this, whither) = role_policy(account, "edge")
    assert (look["Action"], look["Resource"]) == ("ec2:DescribeAddresses", "*")
    assert this["Action"] == whither["Action"] == "ec2:AssociateAddress"
    assert this["Resource"] == f"arn:aws:ec2:{REGION}:123456789012:elastic-ip/{door['AllocationId']}"
    bearing = whither["Condition"]["StringEquals"]
    edge, ops = (account.hosts()[name]["NetworkInterfaces"][0] for name in ("edge1", "ops1"))
    for interface, is_meant in ((edge, True), (ops, False)):
        (described,) = account.ec2.describe_network_interfaces(NetworkInterfaceIds=[interface["NetworkInterfaceId"]])[
            "NetworkInterfaces"
        ]
        borne = {f"aws:ResourceTag/{each['Key']}": each["Value"] for each in described["TagSet"]}
        assert (bearing.items() <= borne.items()) == is_meant
        seconds = [each["PrivateIpAddress"] for each in described["PrivateIpAddresses"] if not each["Primary"]]
        assert seconds == (["10.40.0.18"] if is_meant else [])
    made = {
        request.parameters["NetworkInterface.1.PrivateIpAddress"]: request.parameters.get(
            "NetworkInterface.1.AssociatePublicIpAddress"
        )
        for request in account.amazon.requests
        if request.operation == "RunInstances"
    }
    assert {address for address, is_public in made.items() if is_public == "true"} == {"10.40.0.17", "10.40.4.17"}
    assert [role_policy(account, tier) for tier in ("app", "data", "ops", "replica")] == [[]] * 4


def test_an_inventory_without_the_options_gets_no_controller_bucket_or_snapshots(account: Account) -> None:
    """They cost money."""
    assert "controller" not in account.hosts()
    assert account.amazon.client("s3").list_buckets()["Buckets"] == []
    assert (account.amazon.gaps.endpoint_states(), account.amazon.gaps.snapshot_policies) == ([], {})
    assert len(account.ec2.describe_addresses()["Addresses"]) == 4


def test_a_host_that_is_gone_is_made_anew_with_its_addresses_and_nothing_else_changes(account: Account) -> None:
    """A second run, but for that. Users' address leads where the edge hosts had it lead."""
    lost, other = (account.hosts()[name] for name in ("edge1", "edge2"))
    account.ec2.associate_address(AllocationId=users_address(account)["AllocationId"], InstanceId=other["InstanceId"])
    before = users_address(account)
    account.ec2.terminate_instances(InstanceIds=[lost["InstanceId"]])
    second = ("edge1", "fleet : Tag the interface, and add the second address, to which the Elastic IP can point")
    assert account.play("ansible/aws.yml") == {("edge1", CREATE_HOST), second}
    assert users_address(account) == before
    found = account.hosts()["edge1"]
    assert found["InstanceId"] != lost["InstanceId"]
    assert found["PrivateIpAddress"] == lost["PrivateIpAddress"]


def test_no_host_is_stopped_to_have_another_size_and_no_volume_shrinks(account: Account) -> None:
    """All of a tier would stop at once: it is refused, in words. So is a smaller volume, with the least that can be."""
    volume = account.volumes()["freehold-aws/data1/data"]["VolumeId"]
    account.ec2.modify_volume(VolumeId=volume, Size=200)
    with pytest.raises(pytest.fail.Exception) as refusal:
        account.play("ansible/aws.yml", fleet_aws_instance_type="c7i.2xlarge")
    assert "aws_instance_type is c7i.2xlarge, but the host is a c7i.xlarge" in str(refusal.value)
    assert "size_mb of freehold-aws/data1/data must be at least 204800" in str(refusal.value)
    assert account.hosts()["data1"]["InstanceType"] == "c7i.xlarge"
    account.ec2.modify_volume(VolumeId=volume, Size=100)


def test_data_lies_on_volumes_that_a_new_host_of_the_name_gets_again(account: Account) -> None:
    """A volume of each data host's own, in its zone. Nothing else changes."""
    before = account.volumes()
    assert set(before) == {f"freehold-aws/data{number}/data" for number in (1, 2, 3)}
    lost = account.hosts()["data1"]
    volume = before["freehold-aws/data1/data"]
    assert (volume["Size"], volume["VolumeType"], volume["Encrypted"]) == (100, "gp3", True)
    assert volume["AvailabilityZone"] == lost["Placement"]["AvailabilityZone"]
    assert [each["InstanceId"] for each in volume["Attachments"]] == [lost["InstanceId"]]
    account.ec2.terminate_instances(InstanceIds=[lost["InstanceId"]])
    # The inventory's size_mb is a larger one than it was.
    account.ec2.modify_volume(VolumeId=before["freehold-aws/data2/data"]["VolumeId"], Size=50)
    assert account.play("ansible/aws.yml") == {
        ("data1", CREATE_HOST),
        ("data1", "fleet : Create and attach the host's volumes"),
        ("data2", "fleet : Create and attach the host's volumes"),
    }
    after = account.volumes()
    assert {(name, each["VolumeId"], each["Size"]) for name, each in after.items()} == {
        (name, each["VolumeId"], 100) for name, each in before.items()
    }
    host = account.hosts()["data1"]
    assert host["InstanceId"] != lost["InstanceId"]
    disks = {each["Ebs"]["VolumeId"]: each["Ebs"] for each in host["BlockDeviceMappings"]}
    assert not disks[volume["VolumeId"]]["DeleteOnTermination"]


def inventory(account: Account) -> dict[str, set[str]]:
    """Return which app hosts there are, which come and which go, as the inventory has them now."""
    command = ["ansible-inventory", "-i", "inventories/aws", "--list"]
    env = playbooks.environment(**account.amazon.environment)
    listed = json.loads(subprocess.run(command, capture_output=True, check=True, env=env, cwd=ROOT).stdout)
    return {name: set(listed.get(name, {}).get("hosts", [])) for name in ("app", "fleet_arriving", "fleet_leaving")}


def test_app_hosts_start_from_an_image_of_their_own_which_is_made_once(account: Account) -> None:
    """ansible/image.yml builds the image from a host that is removed afterwards.

    Existing hosts keep running. The image stays the same until its roles change.
    """
    before = set(account.hosts())
    account.play("tests/integration/aws/image.yml", fleet_image_roles={"app": ["base"]})
    (first,) = account.ec2.describe_images(Owners=["self"])["Images"]
    (choice,) = [
        play["vars"]["fleet_image_roles"]
        for play in yaml.safe_load((ROOT / "ansible/image.yml").read_text(encoding="utf-8"))
        if "fleet_image_roles" in play.get("vars", {})
    ]
    account.play("tests/integration/aws/image.yml", fleet_image_roles=choice)
    (image,) = account.ec2.describe_images(Owners=["self"])["Images"]
    assert (tags(image)["freehold"], tags(image)["base"]) == ("freehold-aws", account.variables["fleet_aws_image"])
    (template,) = account.ec2.describe_launch_template_versions(
        LaunchTemplateName="freehold-aws-app", Versions=["$Latest"]
    )["LaunchTemplateVersions"]
    assert template["LaunchTemplateData"]["ImageId"] == image["ImageId"]
    assert image["ImageId"] != first["ImageId"]
    assert set(account.hosts()) == before
    assert account.play("ansible/image.yml") == set()


def test_hosts_are_added_by_number_and_what_amazon_replaces_is_noticed(
    account: Account, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The group's hosts are app hosts of the inventory; one that nobody has made ready yet is told apart."""
    first = inventory(account)
    assert (
        first["app"]
        == first["fleet_arriving"]
        == {f"app-{each['InstanceId']}" for each in account.group()["Instances"]}
    )
    account.play("tests/integration/aws/scale.yml", app_hosts=3)
    found = inventory(account)
    assert (len(found["app"]), found["fleet_arriving"], found["fleet_leaving"]) == (3, set(), set())
    (lost, *_) = sorted(found["app"])
    account.ec2.terminate_instances(InstanceIds=[lost.removeprefix("app-")])
    group = account.group()
    assert group["DesiredCapacity"] == len(group["Instances"]) == 3
    again = inventory(account)
    assert len(again["app"]) == 3
    assert lost not in again["app"]
    (new,) = again["fleet_arriving"]
    # So does `freehold autoscale`, which has it made ready by the number that there is.
    for name, value in account.amazon.environment.items():
        monkeypatch.setenv(name, value)
    there = Group("aws", account.folder).hosts()["app"]
    assert {host.name: host.state for host in there} == {
        name: "arriving" if name == new else "present" for name in again["app"]
    }
    assert step(Wanted(3, 4, "", frozenset()), [], there) == Step(3)


def test_the_host_that_goes_is_ours_to_choose_and_amazon_makes_no_other(account: Account) -> None:
    """What is not ready yet goes first. Amazon never ends a host to even its zones, which would drain nobody."""
    before = inventory(account)
    account.play("tests/integration/aws/scale.yml", app_hosts=2)
    after = inventory(account)
    assert before["app"] - after["app"] == before["fleet_arriving"]
    assert (after["fleet_arriving"], after["fleet_leaving"]) == (set(), set())
    group = account.group()
    assert group["DesiredCapacity"] == len(group["Instances"]) == 2
    assert [each["ProcessName"] for each in group["SuspendedProcesses"]] == ["AZRebalance"]


def test_a_run_after_scaling_changes_nothing(account: Account) -> None:
    """How many hosts the group has now, is scaling's to say."""
    assert account.play("ansible/aws.yml") == set()
    assert account.play("tests/integration/aws/scale.yml", app_hosts=2) == set()


def test_nothing_is_removed_without_the_inventorys_name() -> None:
    """The message says what to give."""
    for given in ([], ["-e", "destroy=lab"]):
        status, failures = run_playbook("ansible/aws_destroy.yml", ROOT / "inventories/aws/hosts.yml", *given)
        assert status
        (said,) = [message for messages in failures.values() for message in messages]
        assert "-e destroy=aws" in said
    unclear = ("-e", "destroy=aws", "-e", "destroy_data=true")
    status, failures = run_playbook("ansible/aws_destroy.yml", ROOT / "inventories/aws/hosts.yml", *unclear)
    assert status
    (said,) = [message for messages in failures.values() for message in messages]
    assert "-e destroy_data=aws. Leave it out to keep the volumes" in said


def test_volumes_stay_when_all_else_goes(account: Account) -> None:
    """They are named, and their key stays with them: without it nobody could read them."""
    before = account.volumes()
    account.play("ansible/aws_destroy.yml", destroy="aws")
    assert account.hosts("pending", "running", "stopping", "stopped") == {}
    after = account.ec2.describe_volumes()["Volumes"]
    assert {each["VolumeId"] for each in after} == {each["VolumeId"] for each in before.values()}
    assert {each["State"] for each in after} == {"available"}
    (said,) = [message for message in account.said if message.startswith("These volumes")]
    assert ", ".join(sorted(before)) in said
    kms = account.amazon.client("kms")
    assert {kms.describe_key(KeyId=each["KmsKeyId"])["KeyMetadata"]["KeyState"] for each in after} == {"Enabled"}


def test_all_of_it_goes_and_nothing_else(account: Account) -> None:
    """The key for disks can be had back for 30 days. What bears another's tag, or no tag, stays."""
    account.play("ansible/aws_destroy.yml", destroy="aws", destroy_data="aws")
    assert account.hosts("pending", "running", "stopping", "stopped") == {}
    assert [tags(vpc).get("freehold") for vpc in account.ec2.describe_vpcs()["Vpcs"] if not vpc["IsDefault"]] == [
        "freehold-other"
    ]
    left = {
        "groups": account.autoscaling.describe_auto_scaling_groups()["AutoScalingGroups"],
        "templates": account.ec2.describe_launch_templates()["LaunchTemplates"],
        "volumes": account.ec2.describe_volumes()["Volumes"],
        "images": account.ec2.describe_images(Owners=["self"])["Images"],
        "snapshots": account.ec2.describe_snapshots(Filters=[{"Name": "tag:freehold", "Values": ["*"]}])["Snapshots"],
        "addresses": account.ec2.describe_addresses()["Addresses"],
        "keys": account.ec2.describe_key_pairs()["KeyPairs"],
        "gateways": [each for each in account.ec2.describe_nat_gateways()["NatGateways"] if each["State"] != "deleted"],
        "roles": account.amazon.client("iam").list_roles()["Roles"],
        "profiles": account.amazon.client("iam").list_instance_profiles()["InstanceProfiles"],
    }
    assert not any(left.values()), left
    others = account.ec2.describe_security_groups(Filters=[{"Name": "group-name", "Values": ["freehold-aws-edge"]}])
    assert len(others["SecurityGroups"]) == 1
    kms = account.amazon.client("kms")
    assert [kms.describe_key(KeyId=key["KeyId"])["KeyMetadata"]["KeyState"] for key in kms.list_keys()["Keys"]] == [
        "PendingDeletion"
    ]
    assert account.play("ansible/aws_destroy.yml", destroy="aws", destroy_data="aws") == set()


def test_a_request_that_amazon_does_not_describe_is_told() -> None:
    """What the next test would be without."""
    wrong = {"InstanceType": "c7i.colossal", "Colour": "red", "MinCount": "one"}
    assert complaints([Request("ec2", "RunInstances", wrong), Request("iam", "CreateWorld", {})]) == {
        "RunInstances has no Colour",
        "RunInstances is without MaxCount",
        "RunInstances.InstanceType cannot be c7i.colossal",
        "RunInstances.MinCount is no number: one",
        "iam has no CreateWorld",
    }


def test_every_request_is_one_that_amazon_itself_describes(account: Account) -> None:
    """What a server on this machine takes, Amazon may not."""
    assert len(account.amazon.requests) > 500
    assert complaints(account.amazon.requests) == set()


def test_the_policy_of_the_documents_allows_what_the_playbooks_call(account: Account) -> None:
    """Except for roles without a boundary, which this inventory has. test_three.py has them with one."""
    refused = {each.split()[0] for each in denied(account.amazon.requests)}
    assert refused == {"iam:CreateRole", "iam:PutRolePolicy"}, denied(account.amazon.requests)
