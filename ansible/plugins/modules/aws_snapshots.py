#!/usr/bin/python
"""Let AWS take a snapshot of an environment's volumes every day."""

from __future__ import annotations

from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.aws_calls import DENIED, Aws, code, run
from botocore.exceptions import ClientError

DOCUMENTATION = r"""
module: aws_snapshots
short_description: Let AWS take a snapshot of an environment's volumes every day
description:
  - Creates, changes or removes a policy of Data Lifecycle Manager for the volumes with the tag C(snapshots=NAME).
  - Snapshots stay when the policy is removed.
extends_documentation_fragment: [freehold.platform.aws_region]
options:
  name:
    description: Name of the environment.
    type: str
    required: true
  days:
    description: Number of daily snapshots to keep. 0 removes the policy.
    type: int
    required: true
  role:
    description: ARN of the role that takes the snapshots.
    type: str
    default: ""
author: Freehold
"""


def _policy(name: str, days: int, role: str) -> dict[str, Any]:
    schedule = {
        "Name": "daily",
        "CopyTags": True,
        "CreateRule": {"Interval": 24, "IntervalUnit": "HOURS", "Times": ["03:00"]},
        "RetainRule": {"Count": days},
    }
    details = {
        "PolicyType": "EBS_SNAPSHOT_MANAGEMENT",
        "ResourceTypes": ["VOLUME"],
        "TargetTags": [{"Key": "snapshots", "Value": name}],
        "Schedules": [schedule],
    }
    return {"ExecutionRoleArn": role, "State": "ENABLED", "PolicyDetails": details}


def _has(found: object, wanted: object) -> bool:
    """Return whether an answer has all wanted values. AWS adds its defaults."""
    if isinstance(wanted, dict):
        return isinstance(found, dict) and all(_has(found.get(key), value) for key, value in wanted.items())
    if isinstance(wanted, list):
        return isinstance(found, list) and len(found) == len(wanted) and all(map(_has, found, wanted))
    return found == wanted


def ensure(aws: Aws, name: str, days: int, role: str = "") -> dict[str, Any]:
    """Create, change or remove the policy."""
    dlm, description = aws.client("dlm"), f"Volumes of {name}".replace(".", "_")
    try:
        found = [each for each in dlm.get_lifecycle_policies()["Policies"] if each["Description"] == description]
    except ClientError as error:
        if days or code(error) not in DENIED:
            raise
        return {}  # an environment without snapshots needs no permission for them
    policy = found[0]["PolicyId"] if found else ""
    if not days:
        if policy and not aws.check_mode:
            dlm.delete_lifecycle_policy(PolicyId=policy)
        return {"changed": bool(policy)}
    wanted = _policy(name, days, role)
    changed = not (policy and _has(dlm.get_lifecycle_policy(PolicyId=policy)["Policy"], wanted))
    if changed and policy and not aws.check_mode:
        dlm.update_lifecycle_policy(PolicyId=policy, **wanted)
    elif changed and not aws.check_mode:
        dlm.create_lifecycle_policy(Description=description, **wanted)
    return {"changed": changed}


if __name__ == "__main__":
    run(
        {
            "name": {"type": "str", "required": True},
            "days": {"type": "int", "required": True},
            "role": {"type": "str", "default": ""},
        },
        ensure,
    )
