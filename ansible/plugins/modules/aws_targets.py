#!/usr/bin/python
"""Register a host in the target groups of a load balancer that somebody else has created."""

from __future__ import annotations

from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import DENIED, Aws, AwsError, code, run
from botocore.exceptions import ClientError

DOCUMENTATION = r"""
module: aws_targets
short_description: Register a host in the target groups of a load balancer that somebody else has created
description:
  - Registers the instance or its address, whichever a group takes, at the port of the group.
  - Changes nothing else of the groups, and leaves their other targets alone.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  groups:
    description: ARNs of the target groups.
    type: list
    elements: str
    required: true
  instance:
    description: ID of the instance.
    type: str
    required: true
author: Freehold
"""


def _target(group: dict[str, Any], instance: dict[str, Any]) -> dict[str, str]:
    """Return the instance in the form that the group takes."""
    kind, is_near = group["TargetType"], group.get("VpcId") == instance["VpcId"]
    if kind == "ip":
        return {"Id": instance["PrivateIpAddress"]} | ({} if is_near else {"AvailabilityZone": "all"})
    if kind == "instance" and is_near:
        return {"Id": instance["InstanceId"]}
    raise AwsError(
        f"fleet_aws_target_groups: {group['TargetGroupName']} must have the target type ip, or the type instance in "
        f"{instance['VpcId']} (it has {kind} in {group.get('VpcId', 'no VPC')})."
    )


def _register(aws: Aws, arn: str, instance: dict[str, Any]) -> bool:
    """Return whether the group lacked the instance."""
    balancing = aws.client("elbv2")
    (group,) = balancing.describe_target_groups(TargetGroupArns=[arn])["TargetGroups"]
    target = _target(group, instance)
    found = balancing.describe_target_health(TargetGroupArn=arn)["TargetHealthDescriptions"]
    if any(each["Target"]["Id"] == target["Id"] and each["TargetHealth"]["State"] != "draining" for each in found):
        return False
    if not aws.check_mode:
        balancing.register_targets(TargetGroupArn=arn, Targets=[target])
    return True


def ensure(aws: Aws, groups: list[str], instance: str) -> dict[str, Any]:
    """Register the instance where it is missing."""
    (found,) = aws.client("ec2").describe_instances(InstanceIds=[instance])["Reservations"][0]["Instances"]
    changed = False
    for arn in groups:
        try:
            changed |= _register(aws, arn, found)
        except ClientError as error:
            if code(error) == "TargetGroupNotFound":
                raise AwsError(f"fleet_aws_target_groups: {aws.region} has no target group {arn}.") from error
            if code(error) in DENIED:
                raise AwsError(
                    f"fleet_aws_target_groups: {arn} needs the tag `freehold`, with the same value as the hosts. "
                    f"AWS reports: {error}"
                ) from error
            raise
    return {"changed": changed}


if __name__ == "__main__":
    run(
        {
            "groups": {"type": "list", "elements": "str", "required": True},
            "instance": {"type": "str", "required": True},
        },
        ensure,
    )
