"""docs/aws-policy.json allows what the documentation tells users to do, and no way to more permissions."""

import json
import re

import boto3
import botocore.session
import pytest
from botocore import xform_name

from tests import ROOT
from tests.integration.aws.amazon import REGION, Request
from tests.integration.aws.modules import Modules, tagged
from tests.integration.aws.permissions import BOUNDARY, EC2, FILE, IAM, STATEMENTS, allows, denied

OURS = {"aws:ResourceTag/freehold": "freehold-production"}
ROLE = f"{IAM}:role/freehold-production-eu-central-1-app"
# The page leaves these to an administrator.
ADMINISTRATOR = {"iam create-policy", "iam attach-user-policy"}


def test_it_fits_into_one_managed_policy() -> None:
    """A boundary is a single policy, and IAM limits it to 6,144 characters without white space."""
    assert len("".join(FILE.read_text(encoding="utf-8").split())) <= 6144
    assert len({statement["Sid"] for statement in STATEMENTS}) == len(json.loads(FILE.read_text())["Statement"])


def test_it_allows_each_command_of_the_documentation() -> None:
    page = (ROOT / "docs/reference/other-setups.md").read_text(encoding="utf-8")
    found = set(re.findall(r"\baws (ec2|iam|kms|autoscaling|dlm|elbv2) (?!wait)([a-z-]+)", page))
    assert ("ec2", "stop-instances") in found
    session = botocore.session.get_session()
    for service, command in found - {tuple(each.split()) for each in ADMINISTRATOR}:
        names = {xform_name(name, "-"): name for name in session.get_service_model(service).operation_names}
        resource = f"{IAM}:user/freehold-production-backups" if service == "iam" else f"{EC2}:instance/i-1"
        prefix = session.get_service_model(service).signing_name
        assert allows(f"{prefix}:{names[command]}", resource, OURS), command


@pytest.mark.parametrize("action", ["CreateRole", "PutRolePolicy", "AttachRolePolicy", "PutRolePermissionsBoundary"])
def test_roles_get_permissions_only_within_the_policy_itself(action: str) -> None:
    assert allows(f"iam:{action}", ROLE, {"iam:PermissionsBoundary": BOUNDARY})
    assert not allows(f"iam:{action}", ROLE)
    assert not allows(f"iam:{action}", ROLE, {"iam:PermissionsBoundary": "arn:aws:iam::aws:policy/AdministratorAccess"})
    assert not allows(f"iam:{action}", f"{IAM}:role/admin", {"iam:PermissionsBoundary": BOUNDARY})


def test_the_boundary_stays_and_other_identities_cannot_be_used() -> None:
    for action in ("CreatePolicyVersion", "SetDefaultPolicyVersion", "DeletePolicy"):
        assert not allows(f"iam:{action}", BOUNDARY)
    for action in ("DeleteRolePermissionsBoundary", "UpdateAssumeRolePolicy"):
        assert not allows(f"iam:{action}", ROLE, {"iam:PermissionsBoundary": BOUNDARY})
    assert not allows("iam:PassRole", f"{IAM}:role/admin", {"iam:PassedToService": "ec2.amazonaws.com"})
    assert not allows("iam:CreateAccessKey", f"{IAM}:user/admin")
    # AWS checks the role in a launch template only when a group gets it, not for versions that follow.
    group = {"AutoScalingGroupName": "freehold-production-app"}
    assert not denied([Request("autoscaling", "UpdateAutoScalingGroup", group | {"LaunchTemplate.Version": "2"})])
    assert denied([Request("autoscaling", "UpdateAutoScalingGroup", group | {"LaunchTemplate.Version": "$Latest"})])


@pytest.mark.parametrize(
    ("operation", "thing"),
    [
        *((name, "i-1") for name in ("CreateTags", "ModifyInstanceAttribute", "TerminateInstances", "CreateImage")),
        *((name, "vol-1") for name in ("CreateSnapshot", "AttachVolume", "DeleteVolume")),
        *((name, "sg-1") for name in ("DeleteSecurityGroup", "RevokeSecurityGroupIngress")),
        ("ReleaseAddress", "eipalloc-1"),
        ("CreateLaunchTemplateVersion", "lt-1"),
        ("DeleteRouteTable", "rtb-1"),
    ],
)
def test_resources_of_others_cannot_be_tagged_or_changed(operation: str, thing: str) -> None:
    assert not denied([Request("ec2", operation, {}, {thing: "freehold-production"})])
    assert denied([Request("ec2", operation, {}, {thing: ""})])


@pytest.mark.parametrize("is_ours", [True, False])
def test_the_snapshot_of_an_image_and_the_table_of_an_association_are_judged_by_their_own_tags(
    modules: Modules, is_ours: bool
) -> None:
    ec2, subnet = boto3.client("ec2", region_name=REGION), modules.subnet()
    for_table, for_snapshot = (tagged("route-table"), tagged("snapshot")) if is_ours else ([], [])
    table = ec2.create_route_table(VpcId=subnet["VpcId"], TagSpecifications=for_table)["RouteTable"]
    association = ec2.associate_route_table(RouteTableId=table["RouteTableId"], SubnetId=subnet["SubnetId"])
    instance = modules.instance()["InstanceId"]
    ec2.create_image(InstanceId=instance, Name="app", TagSpecifications=tagged("image") + for_snapshot)
    (image,) = ec2.describe_images(Owners=["self"])["Images"]
    ec2.deregister_image(ImageId=image["ImageId"])
    ec2.delete_snapshot(SnapshotId=image["BlockDeviceMappings"][0]["Ebs"]["SnapshotId"])
    ec2.disassociate_route_table(AssociationId=association["AssociationId"])
    assert len(denied(modules.amazon.requests[-2:])) == (0 if is_ours else 2)
