"""Three instances that run everything, with a controller and a boundary: built, scaled and removed.

The tests depend on their order: each one continues with the account as the previous one left it.
"""

import base64
import configparser
import re
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from tests.integration.aws.amazon import REGION, Amazon, complaints
from tests.integration.aws.conftest import Account, tags
from tests.integration.aws.permissions import BOUNDARY, FILE, denied
from tests.static.inventory.conftest import variables
from tests.support import plugins

pytestmark = pytest.mark.slow("twelve minutes", "aws-three")

NAME = "freehold-aws-three"
NODES = {"node1", "node2", "node3"}


@pytest.fixture(scope="module")
def account(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Account]:
    """Return an empty account."""
    amazon = Amazon()
    yield Account(amazon, tmp_path_factory.mktemp("three"), "aws-three")
    amazon.close()


def failure(account: Account, playbook: str, **given: Any) -> str:  # noqa: ANN401
    """Return the messages of a playbook that must fail."""
    with pytest.raises(pytest.fail.Exception) as failed:
        account.play(playbook, **given)
    return str(failed.value)


def groups(account: Account) -> dict[str, dict[str, Any]]:
    """Return the security groups by the ends of their names."""
    found = account.ec2.describe_security_groups(Filters=[{"Name": "tag:freehold", "Values": [NAME]}])
    return {each["GroupName"].removeprefix(f"{NAME}-"): each for each in found["SecurityGroups"]}


def test_a_new_account_is_told_what_it_lacks_before_anything_is_created(account: Account) -> None:
    account.amazon.gaps.quotas["L-1216C47A"] = 5
    said = failure(account, "ansible/aws.yml")
    assert "must be at least 8 vCPUs (it is 5)" in said
    assert "aws iam create-policy --policy-name freehold" in said
    assert all(request.operation.startswith(("Describe", "Get", "List")) for request in account.amazon.requests)
    account.amazon.gaps.quotas["L-1216C47A"] = 12
    account.amazon.client("iam").create_policy(PolicyName="freehold", PolicyDocument=FILE.read_text(encoding="utf-8"))


def test_a_run_that_stopped_half_way_is_completed_by_the_next(account: Account) -> None:
    """AWS also does not know the new role at first, when the group is created."""
    gaps = account.amazon.gaps
    gaps.endpoint_error = "Internal error"
    assert "is create-failed. AWS reports: Internal error" in failure(account, "ansible/aws.yml")
    assert set(account.hosts()) == {"controller"}
    gaps.endpoint_error = ""
    gaps.errors["CreateAutoScalingGroup"] = [("ValidationError", "Invalid IAM Instance Profile ARN")]
    account.play("ansible/aws.yml")
    assert set(account.hosts()) == {*NODES, "controller"}
    assert gaps.endpoint_states() == ["delete-complete", "create-complete"]
    assert gaps.errors["CreateAutoScalingGroup"] == []


def test_each_host_has_its_own_zone_volume_and_address_and_the_groups_of_its_tiers(account: Account) -> None:
    hosts = account.hosts()
    assert {hosts[name]["Placement"]["AvailabilityZone"] for name in NODES} == {REGION + zone for zone in "abc"}
    assert set(account.volumes()) == {f"{NAME}/{name}/data" for name in NODES}
    tiers = {name: {each["GroupName"].split("-")[-1] for each in hosts[name]["SecurityGroups"]} for name in NODES}
    assert tiers["node1"] == {"edge", "app", "data", "ops"}
    assert tiers["node3"] == {"edge", "app", "data"}
    addresses = {tags(each)["Name"]: each.get("InstanceId") for each in account.ec2.describe_addresses()["Addresses"]}
    assert not addresses.pop(f"{NAME}-edge")
    assert addresses == {f"{NAME}-{name}": hosts[name]["InstanceId"] for name in NODES}
    assert account.ec2.describe_nat_gateways()["NatGateways"] == []


def test_app_hosts_reach_the_internet_and_only_the_edge_is_open_to_it(account: Account) -> None:
    subnets = account.group()["VPCZoneIdentifier"].split(",")
    assert {each["MapPublicIpOnLaunch"] for each in account.ec2.describe_subnets(SubnetIds=subnets)["Subnets"]} == {
        True
    }
    (table,) = account.ec2.describe_route_tables(Filters=[{"Name": "tag:freehold", "Values": [NAME]}])["RouteTables"]
    routed = {each["SubnetId"] for each in table["Associations"]}
    assert {*subnets, *(host["SubnetId"] for host in account.hosts().values())} <= routed
    assert any(route["GatewayId"].startswith("igw-") for route in table["Routes"])
    opened = {
        (name, rule["FromPort"])
        for name, group in groups(account).items()
        for rule in group["IpPermissions"]
        if "0.0.0.0/0" in [each["CidrIp"] for each in rule["IpRanges"]]
    }
    assert opened == {("edge", 80), ("edge", 443), ("edge", 7443)}


def test_ssh_reaches_the_controller_through_the_endpoint_and_the_hosts_from_there(account: Account) -> None:
    controller, walls = account.hosts()["controller"], groups(account)
    (rule,) = walls["controller"]["IpPermissions"]
    assert (rule["FromPort"], rule["ToPort"], rule["IpRanges"]) == (22, 22, [])
    assert [each["GroupId"] for each in rule["UserIdGroupPairs"]] == [walls["endpoint"]["GroupId"]]
    for name, direction in (("endpoint", "IpPermissionsEgress"), ("app", "IpPermissions"), ("edge", "IpPermissions")):
        rules = [each for each in walls[name][direction] if each.get("FromPort", 22) == 22 and each["IpRanges"]]
        assert [one["CidrIp"] for each in rules for one in each["IpRanges"]] == [f"{controller['PrivateIpAddress']}/32"]
    command = ["ssh", "-G", "-F", str(account.folder / "ssh_config"), "controller"]  # connects to nothing
    settings = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    assert f"hostname {controller['InstanceId']}" in settings
    assert f"identityfile {account.folder / 'key'}" in settings
    assert f"proxycommand aws ec2-instance-connect open-tunnel --region {REGION} --instance-id %h" in settings


def test_the_controller_has_the_policy_and_a_unit_for_the_autoscaler(account: Account) -> None:
    """Every role has the boundary."""
    iam, controller = account.amazon.client("iam"), account.hosts()["controller"]
    role = controller["IamInstanceProfile"]["Arn"].rpartition("/")[2]
    assert [each["PolicyArn"] for each in iam.list_attached_role_policies(RoleName=role)["AttachedPolicies"]] == [
        BOUNDARY
    ]
    roles = [iam.get_role(RoleName=each["RoleName"])["Role"] for each in iam.list_roles()["Roles"]]
    assert {each["PermissionsBoundary"]["PermissionsBoundaryArn"] for each in roles} == {BOUNDARY}
    data = account.ec2.describe_instance_attribute(InstanceId=controller["InstanceId"], Attribute="userData")
    text = base64.b64decode(data["UserData"]["Value"]).decode()
    assert text.startswith("#cloud-config\n")
    files = {each["path"]: each["content"] for each in yaml.safe_load(text)["write_files"]}
    unit = configparser.ConfigParser(strict=False)
    unit.read_string(files["/etc/systemd/system/freehold-autoscale.service"])
    assert unit["Service"]["ExecStart"].endswith(" -m freehold autoscale --inventory aws-three")
    assert "export FREEHOLD_INVENTORY=aws-three\n" in files["/etc/profile.d/freehold.sh"]


def test_backups_have_a_bucket_whose_versions_the_hosts_cannot_delete_and_volumes_have_snapshots(
    account: Account,
) -> None:
    s3, iam, user = account.amazon.client("s3"), account.amazon.client("iam"), f"{NAME}-{REGION}-backups"
    (bucket,) = [each["Name"] for each in s3.list_buckets()["Buckets"]]
    assert s3.get_bucket_versioning(Bucket=bucket)["Status"] == "Enabled"
    assert set(s3.get_public_access_block(Bucket=bucket)["PublicAccessBlockConfiguration"].values()) == {True}
    (rule,) = s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"]
    assert rule["NoncurrentVersionExpiration"] == {"NoncurrentDays": 30}
    assert rule["Expiration"] == {"ExpiredObjectDeleteMarker": True}
    (statement,) = iam.get_user_policy(UserName=user, PolicyName="backups")["PolicyDocument"]["Statement"]
    assert statement["Resource"] == [f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"]
    of_versions = [action for action in statement["Action"] if "Version" in action or "*" in action]
    assert of_versions == ["s3:GetObjectVersion", "s3:ListBucketVersions"]
    assert account.amazon.gaps.user_boundaries == {user: BOUNDARY}
    (url,) = re.findall(r"the url is (\S+)\. ", " ".join(account.said))
    place = {"url": url, "region": REGION, "access_key": "a", "secret_key": "b"}
    settings = plugins.load("filter/backup_places").backup_places({"offsite": place}, "")["places"]["offsite"]
    assert settings["pgbackrest"]["s3-bucket"] == bucket
    (policy,) = account.amazon.gaps.snapshot_policies.values()
    (wanted,) = policy["PolicyDetails"]["TargetTags"]
    chosen = [each for each in account.ec2.describe_volumes()["Volumes"] if wanted in each.get("Tags", [])]
    assert {tags(each)["Name"] for each in chosen} == set(account.volumes())


def test_a_launch_that_fails_is_reported_and_the_same_command_then_adds_the_host(account: Account) -> None:
    """The three hosts count as app hosts, and never belong to the group."""
    assert "app_hosts must be at least 3" in failure(account, "tests/integration/aws/scale.yml", app_hosts=2)
    account.amazon.gaps.launch_error = "We currently do not have sufficient c7i.large capacity."
    assert account.amazon.gaps.launch_error in failure(account, "tests/integration/aws/scale.yml", app_hosts=4)
    account.amazon.gaps.launch_error = ""
    account.play("tests/integration/aws/scale.yml", app_hosts=4)
    (added,) = account.group()["Instances"]
    assert tags(account.hosts()[added["InstanceId"]])["state"] == "present"


def test_all_roles_accept_the_inventory(account: Account) -> None:
    assert account.play("ansible/validate.yml", **variables(account.folder)) == set()


def test_a_second_run_changes_nothing(account: Account) -> None:
    assert account.play("ansible/aws.yml") == set()
    assert account.play("tests/integration/aws/scale.yml", app_hosts=4) == set()


def test_the_group_shrinks_to_no_host(account: Account) -> None:
    account.play("tests/integration/aws/scale.yml", app_hosts=3)
    assert account.group()["DesiredCapacity"] == 0
    assert set(account.hosts()) == {*NODES, "controller"}


def test_a_load_balancer_takes_the_place_of_the_elastic_ip(account: Account) -> None:
    hosts, named = account.hosts(), [{"Name": "tag:Name", "Values": [f"{NAME}-edge"]}]
    made = account.amazon.client("elbv2").create_target_group(
        Name="edge",
        Protocol="HTTPS",
        Port=443,
        VpcId=hosts["node1"]["VpcId"],
        Tags=[{"Key": "freehold", "Value": NAME}],
    )
    group = made["TargetGroups"][0]["TargetGroupArn"]
    own = {"VpcId": hosts["node1"]["VpcId"], "CidrBlock": "10.40.128.0/24"}
    tagged = [{"ResourceType": "subnet", "Tags": [{"Key": "freehold", "Value": NAME}]}]
    subnet = account.ec2.create_subnet(**own, TagSpecifications=tagged)["Subnet"]["SubnetId"]
    routing = [{"Name": "tag:Name", "Values": [f"{NAME}-public"]}]
    (table,) = account.ec2.describe_route_tables(Filters=routing)["RouteTables"]
    account.ec2.associate_route_table(RouteTableId=table["RouteTableId"], SubnetId=subnet)
    (address,) = account.ec2.describe_addresses(Filters=named)["Addresses"]
    account.ec2.release_address(AllocationId=address["AllocationId"])
    account.ec2.terminate_instances(InstanceIds=[hosts["node2"]["InstanceId"]])
    given: dict[str, Any] = {
        "fleet_aws_target_groups": [group],
        "topology_vip": "",
        "topology_url": "https://shop.example.com",
        "topology_trusted_proxies": ["10.40.128.0/20"],
        "aws_second_address": "",
    }
    account.play("ansible/aws.yml", **given)
    assert account.amazon.targets(group) == {account.hosts()[name]["InstanceId"] for name in NODES}
    assert account.ec2.describe_addresses(Filters=named)["Addresses"] == []
    new = [each["NetworkInterfaceId"] for each in account.hosts()["node2"]["NetworkInterfaces"]]
    (interface,) = account.ec2.describe_network_interfaces(NetworkInterfaceIds=new)["NetworkInterfaces"]
    assert {"Key": "freehold", "Value": NAME} in interface["TagSet"]
    (table,) = account.ec2.describe_route_tables(Filters=routing)["RouteTables"]
    assert subnet in [each["SubnetId"] for each in table["Associations"]]
    assert account.play("ansible/aws.yml", **given) == set()
    assert account.play("ansible/validate.yml", **variables(account.folder) | given) == set()


def test_everything_is_removed_once_the_network_has_no_other_instance(account: Account) -> None:
    given = {"destroy": "aws-three", "destroy_data": "aws-three"}
    place = {"ImageId": account.variables["fleet_aws_image"], "SubnetId": account.hosts()["node1"]["SubnetId"]}
    other = account.ec2.run_instances(MinCount=1, MaxCount=1, **place)["Instances"][0]["InstanceId"]
    assert other in failure(account, "ansible/aws_destroy.yml", **given)
    assert set(account.hosts()) == {*NODES, "controller"}
    account.ec2.terminate_instances(InstanceIds=[other])
    account.play("ansible/aws_destroy.yml", "", **given)
    left = {
        "hosts": account.hosts("pending", "running", "stopping", "stopped"),
        "networks": [each for each in account.ec2.describe_vpcs()["Vpcs"] if not each["IsDefault"]],
        "addresses": account.ec2.describe_addresses()["Addresses"],
        "volumes": account.volumes(),
        "roles": account.amazon.client("iam").list_roles()["Roles"],
        "endpoints": set(account.amazon.gaps.endpoint_states()) - {"delete-complete"},
        "snapshot policies": account.amazon.gaps.snapshot_policies,
    }
    assert not any(left.values()), left
    assert len(account.amazon.client("s3").list_buckets()["Buckets"]) == 1
    assert account.play("ansible/aws_destroy.yml", "", **given) == set()


def test_aws_describes_and_the_policy_allows_every_request(account: Account) -> None:
    assert len(account.amazon.requests) > 500
    assert complaints(account.amazon.requests) == set()
    assert denied(account.amazon.requests) == set()
