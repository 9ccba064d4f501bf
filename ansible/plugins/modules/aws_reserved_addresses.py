#!/usr/bin/python
"""Keep AWS from giving the fixed addresses of an environment to something else."""

from __future__ import annotations

from ipaddress import ip_address, ip_network
from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import Aws, filters, listed, run
from botocore.exceptions import ClientError

DOCUMENTATION = r"""
module: aws_reserved_addresses
short_description: Keep AWS from giving the fixed addresses of an environment to something else
description:
  - NAT gateways, endpoints and the hosts of a group get any free address of their subnet, except reserved ones.
  - They rarely get one that a host needs. So if AWS refuses a reservation, the module only warns.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  vpc:
    description: ID of the VPC.
    type: str
    required: true
  addresses:
    description: Addresses to reserve. Those outside the subnets need no reservation.
    type: list
    elements: str
    default: []
  state:
    description: C(absent) removes all reservations of the VPC, before its subnets are removed.
    type: str
    choices: [present, absent]
    default: present
author: Freehold
"""


def reserve(aws: Aws, vpc: str, addresses: list[str], state: str) -> dict[str, Any]:
    """Add the missing reservations, or remove all."""
    ec2, changed = aws.client("ec2"), False
    try:
        for subnet in listed(ec2, "describe_subnets", "Subnets", Filters=filters({"vpc-id": [vpc]})):
            wanted = {ip_address(each) for each in addresses if ip_address(each) in ip_network(subnet["CidrBlock"])}
            if not wanted and state == "present":
                continue
            found = ec2.get_subnet_cidr_reservations(SubnetId=subnet["SubnetId"]).get("SubnetIpv4CidrReservations", [])
            missing = sorted(each for each in wanted if not any(each in ip_network(one["Cidr"]) for one in found))
            for reservation in found if state == "absent" else []:
                if not aws.check_mode:
                    ec2.delete_subnet_cidr_reservation(SubnetCidrReservationId=reservation["SubnetCidrReservationId"])
                changed = True
            for address in missing if state == "present" else []:
                if not aws.check_mode:
                    ec2.create_subnet_cidr_reservation(
                        SubnetId=subnet["SubnetId"], Cidr=f"{address}/32", ReservationType="explicit"
                    )
                changed = True
    except ClientError as error:
        aws.warnings.append(f"The reservations of addresses are not up to date. {error}")
    return {"changed": changed}


if __name__ == "__main__":
    run(
        {
            "vpc": {"type": "str", "required": True},
            "addresses": {"type": "list", "elements": "str", "default": []},
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        },
        reserve,
    )
