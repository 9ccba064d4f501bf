#!/usr/bin/python
"""Create or remove the EC2 Instance Connect Endpoint of an environment."""

from __future__ import annotations

from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import Aws, AwsError, filters, listed, run

DOCUMENTATION = r"""
module: aws_connect_endpoint
short_description: Create or remove the EC2 Instance Connect Endpoint of an environment
description:
  - The endpoint tunnels SSH to instances without a public address. Connections come from its own security group.
  - Waits until it is ready or gone. An endpoint that failed is replaced in the next run.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  name:
    description: Value of the tags C(freehold) and C(Name).
    type: str
    required: true
  state:
    description: Whether the endpoint must exist.
    type: str
    choices: [present, absent]
    default: present
  subnet:
    description: ID of the subnet for a new endpoint.
    type: str
  group:
    description: ID of the security group for a new endpoint.
    type: str
  timeout:
    description: Maximum number of seconds for each wait.
    type: int
    default: 900
author: Freehold
"""

USABLE = {"create-in-progress", "create-complete", "update-in-progress", "update-complete", "update-failed"}


def _endpoints(ec2: Any, name: str) -> dict[str, dict[str, Any]]:  # noqa: ANN401
    ours = filters({"tag:freehold": [name]})
    found = listed(ec2, "describe_instance_connect_endpoints", "InstanceConnectEndpoints", Filters=ours)
    return {each["InstanceConnectEndpointId"]: each for each in found if each["State"] != "delete-complete"}


def _wait(aws: Aws, name: str, endpoint: str, timeout: float, *, until_gone: bool) -> None:
    """Wait for an endpoint. AWS may not list a new one at once."""
    ec2, found = aws.client("ec2"), dict[str, Any]()
    for _ in aws.polls(timeout):
        found = _endpoints(ec2, name).get(endpoint, {})
        state = found.get("State", "")
        if not found if until_gone else state in USABLE - {"create-in-progress"}:
            return
        if state == ("delete-failed" if until_gone else "create-failed"):
            break
    raise AwsError(
        f"The Instance Connect Endpoint {endpoint} is {found.get('State', 'not listed')}. "
        f"AWS reports: {found.get('StateMessage') or 'no reason'}. Fix the cause, then run the same command again."
    )


def ensure(aws: Aws, name: str, state: str, timeout: float, *, subnet: str = "", group: str = "") -> dict[str, Any]:
    """Create, replace or remove the endpoint."""
    ec2 = aws.client("ec2")
    found = _endpoints(ec2, name)
    kept = [key for key, each in found.items() if state == "present" and each["State"] in USABLE]
    changed = len(kept) < len(found) or (state == "present" and not kept)
    if aws.check_mode:
        return {"changed": changed}
    for endpoint in found.keys() - kept:
        if found[endpoint]["State"] != "delete-in-progress":
            ec2.delete_instance_connect_endpoint(InstanceConnectEndpointId=endpoint)
        _wait(aws, name, endpoint, timeout, until_gone=True)
    if state == "present" and not kept:
        named = [{"Key": key, "Value": name} for key in ("freehold", "Name")]
        made = ec2.create_instance_connect_endpoint(
            SubnetId=subnet,
            SecurityGroupIds=[group],
            PreserveClientIp=False,
            TagSpecifications=[{"ResourceType": "instance-connect-endpoint", "Tags": named}],
        )
        kept = [made["InstanceConnectEndpoint"]["InstanceConnectEndpointId"]]
    for endpoint in kept:
        _wait(aws, name, endpoint, timeout, until_gone=False)
    return {"changed": changed}


if __name__ == "__main__":
    run(
        {
            "name": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "subnet": {"type": "str"},
            "group": {"type": "str"},
            "timeout": {"type": "int", "default": 900},
        },
        ensure,
    )
