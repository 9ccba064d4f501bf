#!/usr/bin/python
"""Wait for the instances of an Auto Scaling group, and report why they do not start."""

from __future__ import annotations

from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import DENIED, Aws, AwsError, code, run
from botocore.exceptions import ClientError

DOCUMENTATION = r"""
module: aws_group_wait
short_description: Wait for the instances of an Auto Scaling group, and report why they do not start
description:
  - AWS accepts a group whose instances cannot start. Only its scaling activities have the reason. This module fails
    with their messages after three failed launches, or when the time is over.
  - Changes nothing, and does not wait in check mode.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  name:
    description: Name of the group.
    type: str
    required: true
  count:
    description: Number of instances that must be in service.
    type: int
    required: true
  timeout:
    description: Maximum number of seconds.
    type: int
    default: 600
author: Freehold
"""

# A launch can fail once or twice and then work: a new role is not known everywhere yet, or one zone is full.
FAILURES = 3


def _failures(autoscaling: Any, name: str) -> dict[str, str]:  # noqa: ANN401
    """Return the messages of the latest failed activities by their IDs, newest first."""
    try:
        found = autoscaling.describe_scaling_activities(AutoScalingGroupName=name, MaxRecords=20)["Activities"]
    except ClientError as error:
        if code(error) not in DENIED:
            raise
        return {"": f"The reason is unknown. {error}"}
    return {
        each["ActivityId"]: each.get("StatusMessage") or each["Description"]
        for each in found
        if each["StatusCode"] in {"Failed", "Cancelled"}
    }


def wait(aws: Aws, name: str, count: int, timeout: float) -> dict[str, Any]:
    """Return when enough instances are in service; raise AwsError if they do not start."""
    if aws.check_mode:
        return {}
    autoscaling = aws.client("autoscaling")
    earlier: set[str] | None = None
    ready, failures = 0, {}
    for _ in aws.polls(timeout):
        groups = autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=[name])["AutoScalingGroups"]
        states = [(each["LifecycleState"], each["HealthStatus"]) for group in groups for each in group["Instances"]]
        ready = states.count(("InService", "Healthy"))
        if ready >= count:
            return {}
        failures = _failures(autoscaling, name)
        earlier = set(failures) if earlier is None else earlier
        if len(failures.keys() - earlier) >= FAILURES:
            break
    reasons = "".join(f"\n- {message}" for message in dict.fromkeys(failures.values())) or " no failed launch."
    raise AwsError(
        f"Only {ready} of {count} instances of {name} are in service. AWS reports:{reasons}\n"
        "AWS keeps trying to start them. Fix the cause, then run the same command again."
    )


if __name__ == "__main__":
    run(
        {
            "name": {"type": "str", "required": True},
            "count": {"type": "int", "required": True},
            "timeout": {"type": "int", "default": 600},
        },
        wait,
    )
