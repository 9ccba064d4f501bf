#!/usr/bin/python
"""Read the record of each service's image, and read or write the numbers of replicas and hosts; list the history."""

from __future__ import annotations

import math
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.etcd import UnreachableError
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.releases.board import TRY, Board, Order
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.releases.image_files import configured
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.host import remembered_spread
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.record import (
    ARGUMENTS,
    DECLARED,
    HOSTS,
    SCALING,
    ChangedMeanwhileError,
    Record,
)
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_while

DOCUMENTATION = r"""
module: service_images
short_description: Read the record of each service's image, and read or write the numbers of replicas and hosts
description:
  - C(read) returns the recorded image of each service, and its number of replicas if a playbook or the autoscaler set
    it. A service without a record gets the first image from the inventory. If etcd does not answer, it is the image
    that is configured on this host. It first waits up to five minutes for releases that are under way, and for a
    canary until it ends.
  - C(listed) returns the histories of all services that were ever recorded.
  - C(scaled) records the number of replicas of a service on all hosts together, or the number of hosts of a tier.
options:
  state: {type: str, choices: [read, listed, scaled], default: read}
  by: {description: Name of the user who changes the record., type: str, default: ""}
  services:
    description: Services, each with C(name), and C(image) or, for C(scaled), C(replicas). Not used for C(listed).
    type: list
    elements: dict
    default: []
  tiers:
    description: Tiers to scale, each with C(name) and C(hosts).
    type: list
    elements: dict
    default: []
  record:
    description: How to reach etcd.
    type: dict
    required: true
    suboptions:
      endpoints: {description: ADDRESS:PORT of each member., type: list, elements: str, required: true}
      user: {type: str, required: true}
      password: {type: str, required: true}
      ca_file: {type: path, required: true}
      certificate: {type: path, required: true}
      key: {type: path, required: true}
"""

RETURN = r"""
images: {description: Image of each service by name., type: dict, returned: always}
unrecorded: {description: Services that have no record yet., type: list, returned: always}
undeclared: {description: Services without a record of the inventory's C(image)., type: list, returned: for C(read)}
declared: {description: The inventory's C(image) that each service got last., type: dict, returned: for C(listed)}
reachable: {description: Whether etcd answered., type: bool, returned: always}
replicas:
  description: Number of replicas on all hosts together, for each service whose number was ever changed.
  type: dict
  returned: for C(read) and C(scaled)
away:
  description: Dead hosts, whose replicas the other hosts run.
  type: list
  returned: for C(read)
stopped: {description: Services that an operator has stopped., type: list, returned: for C(read)}
histories:
  description: Changes of each service by name, the oldest first, each with C(image), C(before), C(at) and C(by).
  type: dict
  returned: for C(listed)
"""

RELEASE_SECONDS = 300


def await_releases(record: Board, names: list[str]) -> None:
    """Wait for the releases of these services. A canary takes as long as the inventory says, so it has no limit."""

    def orders() -> list[Order]:
        return list(filter(None, map(record.view().order, names)))

    if trials := [one for one in wait_while(orders, RELEASE_SECONDS, 0.5) if one.step == TRY]:
        wait_while(lambda: any(one in trials for one in orders()), math.inf, 0.5)
        wait_while(orders, RELEASE_SECONDS, 0.5)


def read(module: AnsibleModule) -> None:
    """Return the image of each service; fail if one is unknown."""
    services: list[dict[str, Any]] = module.params["services"]
    record = Board(module.params["record"])
    images, unrecorded, reachable, why = {}, [], True, ""
    undeclared = []
    try:
        # Their replicas already have an image that is not recorded yet. The playbook would put the previous one back.
        names = [] if module.check_mode else [one["name"] for one in services]
        await_releases(record, names)
        spread = record.spread()
    except UnreachableError as error:
        reachable, why, spread = False, str(error), remembered_spread()
    for service in services:
        name = service["name"]
        if reachable:
            try:
                images[name] = record.image(name)
                if service.get("image") and not record.image(name, DECLARED):
                    undeclared.append(name)
            except UnreachableError as error:
                reachable, why = False, str(error)
        if not reachable:
            images[name] = configured(name)
            if not images[name] and not module.check_mode:
                module.fail_json(
                    msg=f"the image of {name} is unknown: this host has never run it, and etcd does not answer: {why}"
                )
        if not images[name]:
            unrecorded.append(name)
            images[name] = service["image"]
        if not images[name] and not module.check_mode:
            module.fail_json(
                msg=f"services: {name} has no image, neither in etcd's record nor in the inventory. "
                "Set `image`; in the lab `freehold up` builds it."
            )
    if not reachable:
        module.warn(f"etcd does not answer, so the services keep the images that are configured on this host: {why}")
    module.exit_json(
        changed=False, images=images, unrecorded=unrecorded, undeclared=undeclared, reachable=reachable, **spread
    )


def scale(module: AnsibleModule) -> None:
    """Record the wanted number of replicas or hosts."""
    record = Record(module.params["record"])
    replicas = {service["name"]: int(service["replicas"]) for service in module.params["services"]}
    hosts = {tier["name"]: int(tier["hosts"]) for tier in module.params["tiers"]}
    by = module.params["by"]
    changed = False
    try:
        for folder, counted, counts in ((SCALING, "replicas", replicas), (HOSTS, "hosts", hosts)):
            if module.check_mode:
                there = {name: entry[counted] for name, entry in record.scalings(folder).items()}
                changed = changed or there != there | counts
                continue
            for name, count in counts.items():
                changed = record.scale(name, count, by=by, reason="set manually", folder=folder) or changed
    except UnreachableError as error:
        module.fail_json(msg=f"{replicas or hosts} was not recorded because etcd does not answer: {error}")
    except ChangedMeanwhileError as error:
        module.fail_json(msg=f"{error} by the autoscaler or another user. Check the current number, then try again.")
    module.exit_json(changed=changed, images={}, unrecorded=[], reachable=True, replicas=replicas)


def list_all(module: AnsibleModule) -> None:
    """Return the recorded image and history of each service."""
    record = Record(module.params["record"])
    try:
        images, declared = record.images(), record.images(DECLARED)
        histories = {name: record.history(name) for name in images}
    except UnreachableError as error:
        module.fail_json(msg=f"the history of images is not available because etcd does not answer: {error}")
    module.exit_json(
        changed=False, images=images, declared=declared, histories=histories, unrecorded=[], reachable=True
    )


def main() -> None:
    """Run the module."""
    specification: dict[str, Any] = {
        "state": {"type": "str", "choices": ["read", "listed", "scaled"], "default": "read"},
        "by": {"type": "str", "default": ""},
        "services": {"type": "list", "elements": "dict", "default": []},
        "tiers": {"type": "list", "elements": "dict", "default": []},
        "record": ARGUMENTS,
    }
    module = AnsibleModule(argument_spec=specification, supports_check_mode=True)
    {"read": read, "listed": list_all, "scaled": scale}[module.params["state"]](module)


if __name__ == "__main__":
    main()
