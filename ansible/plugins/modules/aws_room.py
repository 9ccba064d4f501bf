#!/usr/bin/python
"""Check that an AWS account has room for what an environment still lacks."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import (
    DENIED,
    Aws,
    AwsError,
    code,
    filters,
    listed,
    run,
    tags,
)
from botocore.exceptions import ClientError

DOCUMENTATION = r"""
module: aws_room
short_description: Check that an AWS account has room for what an environment still lacks
description:
  - Checks the quotas of vCPUs, Elastic IPs, VPCs and security group rules, that the zones offer the instance types,
    and that the fixed addresses are free. Fails with all problems at once.
  - Existing resources need no room. If AWS denies a check, the module warns and continues.
  - Changes nothing.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  name:
    description: Value of the tag C(freehold).
    type: str
    required: true
  hosts:
    description: Permanent hosts, each with C(name), C(instance_type), C(place) (its AWS zone) and C(addresses).
    type: list
    elements: dict
    required: true
  group:
    description: The Auto Scaling group, with C(instance_type), C(min), C(max) and C(places).
    type: dict
    required: true
  elastic_ips:
    description: Tags C(Name) of the environment's Elastic IPs.
    type: list
    elements: str
    required: true
  rules:
    description: Number of inbound rules of the largest security group.
    type: int
    required: true
  policy:
    description: ARN of an IAM policy that must exist.
    type: str
    default: ""
author: Freehold
"""

VCPUS = ("ec2", "L-1216C47A", "Running On-Demand Standard instances")
ELASTIC_IPS = ("ec2", "L-0263D0A3", "EC2-VPC Elastic IPs")
VPCS = ("vpc", "L-F678F1CE", "VPCs per Region")
RULES = ("vpc", "L-0EA8095F", "Inbound or outbound rules per security group")
# Other families, such as inf and mac, have quotas of their own.
STANDARD = re.compile(r"([acdhimrtz]|im|is)\d")
RUNNING = ["pending", "running"]


@dataclass
class Room:
    """The checks. Each yields its problems."""

    aws: Aws
    name: str
    hosts: list[dict[str, Any]]
    group: dict[str, Any]
    elastic_ips: list[str]
    rules: int
    policy: str = ""

    @cached_property
    def _ec2(self) -> Any:  # noqa: ANN401
        return self.aws.client("ec2")

    @cached_property
    def _instances(self) -> list[dict[str, Any]]:
        found = listed(self._ec2, "describe_instances", "Reservations")
        return [instance for reservation in found for instance in reservation["Instances"]]

    @cached_property
    def _running(self) -> list[dict[str, Any]]:
        return [each for each in self._instances if each["State"]["Name"] in RUNNING]

    @cached_property
    def _ours(self) -> list[dict[str, str]]:
        return [tags(each) for each in self._running if tags(each).get("freehold") == self.name]

    @cached_property
    def _missing(self) -> list[dict[str, Any]]:
        return [host for host in self.hosts if host["name"] not in {each.get("Name") for each in self._ours}]

    @cached_property
    def _vpcs(self) -> list[dict[str, Any]]:
        return listed(self._ec2, "describe_vpcs", "Vpcs")

    def _app_hosts_missing(self, key: str) -> int:
        return max(0, int(self.group[key]) - sum(each.get("tier") == "app" for each in self._ours))

    def _beyond(self, quota: tuple[str, str, str], unit: str, used: int, needed: int) -> Iterator[str]:
        """Yield a message if the quota does not allow that many more."""
        if not needed:
            return
        service, number, title = quota
        quotas = self.aws.client("service-quotas")
        try:
            found = quotas.get_service_quota(ServiceCode=service, QuotaCode=number)
        except ClientError as error:
            if code(error) != "NoSuchResourceException":  # the account has no value of its own
                raise
            found = quotas.get_aws_default_service_quota(ServiceCode=service, QuotaCode=number)
        limit = int(found["Quota"]["Value"])
        if used + needed > limit:
            yield (
                f'The quota "{title}" must be at least {used + needed} {unit} (it is {limit}): {used} in use, and '
                f"{needed} more needed. Request it: aws service-quotas request-service-quota-increase --region "
                f"{self.aws.region} --service-code {service} --quota-code {number} --desired-value {used + needed}"
            )

    def vcpus(self) -> Iterator[str]:
        """Check the quota of vCPUs. If only a larger group would exceed it, warn."""
        used = [each["InstanceType"] for each in self._running if each.get("InstanceLifecycle") != "spot"]
        hosts = [host["instance_type"] for host in self._missing]
        now, later = (hosts + [self.group["instance_type"]] * self._app_hosts_missing(key) for key in ("min", "max"))
        kinds = sorted(filter(STANDARD.match, {*used, *later}))
        if not kinds:
            return
        found = listed(self._ec2, "describe_instance_types", "InstanceTypes", Filters=filters({"instance-type": kinds}))
        sizes = {each["InstanceType"]: each["VCpuInfo"]["DefaultVCpus"] for each in found}
        in_use, needed, at_max = (sum(sizes.get(kind, 0) for kind in some) for some in (used, now, later))
        yield from (problems := list(self._beyond(VCPUS, "vCPUs", in_use, needed)))
        for problem in () if problems else self._beyond(VCPUS, "vCPUs", in_use, at_max):
            self.aws.warnings.append(f"The group of app hosts cannot grow to {self.group['max']}. {problem}")

    def public_addresses(self) -> Iterator[str]:
        """Check the quota of Elastic IPs."""
        found = self._ec2.describe_addresses()["Addresses"]
        ours = {tags(each).get("Name") for each in found if tags(each).get("freehold") == self.name}
        # Addresses that AWS manages for a service, such as a load balancer, do not count.
        used = sum(not each.get("ServiceManaged") for each in found)
        yield from self._beyond(ELASTIC_IPS, "addresses", used, len(set(self.elastic_ips) - ours))

    def networks(self) -> Iterator[str]:
        """Check the quota of VPCs."""
        exists = any(tags(each).get("freehold") == self.name for each in self._vpcs)
        yield from self._beyond(VPCS, "VPCs", len(self._vpcs), 0 if exists else 1)

    def security_groups(self) -> Iterator[str]:
        """Check the quota of rules."""
        yield from self._beyond(RULES, "rules", 0, self.rules)

    def instance_types(self) -> Iterator[str]:
        """Check that each missing host can have its type in its zone. The group needs one such zone."""
        wanted = [(host["name"], host["instance_type"], [host["place"]]) for host in self._missing]
        if self._app_hosts_missing("min"):
            wanted.append(("the app hosts", self.group["instance_type"], self.group["places"]))
        if not wanted:
            return
        offers = listed(
            *(self._ec2, "describe_instance_type_offerings", "InstanceTypeOfferings"),
            LocationType="availability-zone",
            Filters=filters({"instance-type": sorted({kind for _, kind, _ in wanted})}),
        )
        for who, kind, places in wanted:
            offered = sorted(each["Location"] for each in offers if each["InstanceType"] == kind)
            if not set(places) & set(offered):
                yield (
                    f"The instance type of {who} must be one that {' or '.join(places)} offers (it is '{kind}', "
                    f"offered in {', '.join(offered) or 'no zone of this region'})."
                )

    def private_addresses(self) -> Iterator[str]:
        """Check that nothing else has the address of a missing host."""
        vpcs = [each["VpcId"] for each in self._vpcs if tags(each).get("freehold") == self.name]
        if not (vpcs and self._missing):
            return
        names = {each["InstanceId"]: tags(each).get("Name") for each in self._instances}
        found = listed(self._ec2, "describe_network_interfaces", "NetworkInterfaces", Filters=filters({"vpc-id": vpcs}))
        holders = {entry["PrivateIpAddress"]: each for each in found for entry in each["PrivateIpAddresses"]}
        for host in self._missing:
            for address in sorted(holders.keys() & host["addresses"]):
                holder = holders[address]
                instance = holder.get("Attachment", {}).get("InstanceId")
                if names.get(instance) != host["name"]:
                    yield (
                        f"The address of {host['name']} must be free ({address} belongs to "
                        f"{holder['NetworkInterfaceId']}, {instance or holder.get('Description') or 'not attached'}). "
                        "Choose another address, or remove that interface."
                    )

    def boundary(self) -> Iterator[str]:
        """Check that the permissions boundary exists."""
        if not self.policy:
            return
        try:
            self.aws.client("iam").get_policy(PolicyArn=self.policy)
        except ClientError as error:
            if code(error) != "NoSuchEntity":
                raise
            yield (
                f"fleet_aws_policy must be the name of an IAM policy ({self.policy} does not exist). An administrator "
                f"creates it: aws iam create-policy --policy-name {self.policy.rpartition('/')[2]} "
                "--policy-document file://docs/aws-policy.json"
            )


def check(aws: Aws, **wanted: Any) -> dict[str, Any]:  # noqa: ANN401
    """Raise AwsError with all problems."""
    room = Room(aws, **wanted)
    problems: list[str] = []
    quotas = (room.vcpus, room.public_addresses, room.networks, room.security_groups)
    for part in (*quotas, room.instance_types, room.private_addresses, room.boundary):
        try:
            problems += part()
        except ClientError as error:
            if code(error) not in DENIED | {"NoSuchResourceException"}:
                raise
            aws.warnings.append(f"Not checked: {part.__name__.replace('_', ' ')}. {error}")
    if problems:
        raise AwsError("\n".join(problems))
    return {}


if __name__ == "__main__":
    run(
        {
            "name": {"type": "str", "required": True},
            "hosts": {"type": "list", "elements": "dict", "required": True},
            "group": {"type": "dict", "required": True},
            "elastic_ips": {"type": "list", "elements": "str", "required": True},
            "rules": {"type": "int", "required": True},
            "policy": {"type": "str", "default": ""},
        },
        check,
    )
