"""What the modules for AWS share: clients, waiting, and how a failure is reported."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

import boto3
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import attempts
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

DENIED = {"AccessDenied", "AccessDeniedException", "UnauthorizedOperation"}
RETRIES = Config(retries={"mode": "standard", "max_attempts": 8})


class AwsError(Exception):
    """The module cannot do its work; the message says why, and what to do."""


@dataclass
class Aws:
    """A region of the account whose credentials the environment has."""

    region: str
    check_mode: bool = False
    poll_seconds: float = 5
    warnings: list[str] = field(default_factory=list)
    # Modules share a process, and boto3's default session would keep the first credentials.
    _session: Any = field(default_factory=boto3.Session)

    def client(self, service: str) -> Any:  # noqa: ANN401
        """Return a client that repeats throttled calls."""
        return self._session.client(service, region_name=self.region, config=RETRIES)

    def polls(self, seconds: float) -> Iterator[None]:
        """Yield at once, and after each pause until the time is over."""
        return attempts(seconds, self.poll_seconds)


def listed(client: Any, operation: str, key: str, **parameters: object) -> list[dict[str, Any]]:  # noqa: ANN401
    """Return the entries of all pages of an answer."""
    return [entry for page in client.get_paginator(operation).paginate(**parameters) for entry in page.get(key, [])]


def filters(wanted: Mapping[str, list[str]]) -> list[dict[str, object]]:
    """Return filters in the form that EC2 takes."""
    return [{"Name": name, "Values": values} for name, values in wanted.items()]


def tags(thing: Mapping[str, Any]) -> dict[str, str]:
    """Return the tags of a resource."""
    return {tag["Key"]: tag["Value"] for tag in thing.get("Tags", [])}


def code(error: ClientError) -> str:
    """Return the name of an error."""
    return str(error.response["Error"].get("Code", ""))


def run(options: Mapping[str, object], work: Callable[..., dict[str, Any]]) -> None:
    """Run a module. `work` gets the region, and the other options by name."""
    module = AnsibleModule({"region": {"type": "str", "required": True}, **options}, supports_check_mode=True)
    given = dict(module.params)
    aws = Aws(given.pop("region"), module.check_mode)
    try:
        result = {"changed": False} | work(aws, **given)
    except (AwsError, BotoCoreError, ClientError) as error:
        module.fail_json(msg=str(error))
    finally:
        for warning in aws.warnings:
            module.warn(warning)
    module.exit_json(**result)
