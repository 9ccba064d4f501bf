#!/usr/bin/python
"""Check that the removal of an environment on AWS would not stop half way."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import (
    Aws,
    AwsError,
    filters,
    listed,
    run,
    tags,
)

DOCUMENTATION = r"""
module: aws_removable
short_description: Check that the removal of an environment on AWS would not stop half way
description:
  - Fails if this machine is in the environment's VPC, or if something else uses the VPC.
  - Changes nothing.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  name:
    description: Value of the tag C(freehold).
    type: str
    required: true
author: Freehold
"""

REMOVED_WITH_THE_VPC = {"nat_gateway", "natGateway", "ec2_instance_connect_endpoint"}
LINKS = Path("/sys/class/net")


def check(aws: Aws, name: str, links: Path = LINKS) -> dict[str, Any]:
    """Raise AwsError with all that is in the way."""
    ec2 = aws.client("ec2")
    vpcs = [each["VpcId"] for each in listed(ec2, "describe_vpcs", "Vpcs", Filters=filters({"tag:freehold": [name]}))]
    if not vpcs:
        return {}
    inside = filters({"vpc-id": vpcs})
    interfaces = listed(ec2, "describe_network_interfaces", "NetworkInterfaces", Filters=inside)
    own = {file.read_text(encoding="ascii").strip() for file in links.glob("*/address")}
    if any(each["MacAddress"] in own for each in interfaces):
        raise AwsError(
            f"Run this from a machine outside the VPC of {name}. This one is inside, and would lose its connection."
        )
    others = [
        f"{each['InstanceId']} ({tags(each).get('Name', 'no name')})"
        for reservation in listed(ec2, "describe_instances", "Reservations", Filters=inside)
        for each in reservation["Instances"]
        if tags(each).get("freehold") != name and each["State"]["Name"] not in {"shutting-down", "terminated"}
    ]
    gateways = listed(ec2, "describe_nat_gateways", "NatGateways", Filters=inside)
    of_gateways = {entry.get("NetworkInterfaceId") for each in gateways for entry in each["NatGatewayAddresses"]}
    # Those of services, such as a database or a load balancer.
    others += [
        f"{each['NetworkInterfaceId']} ({each.get('Description') or 'no description'})"
        for each in interfaces
        if each.get("RequesterManaged")
        and not each.get("Attachment", {}).get("InstanceId")
        and each.get("InterfaceType") not in REMOVED_WITH_THE_VPC
        and each["NetworkInterfaceId"] not in of_gateways
    ]
    if others:
        raise AwsError(
            f"The VPC of {name} has resources that are not part of the environment: {', '.join(others)}. "
            "Remove them first. Nothing was changed."
        )
    return {}


if __name__ == "__main__":
    run({"name": {"type": "str", "required": True}}, check)
