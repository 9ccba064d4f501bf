"""Record the number of hosts of a tier, or that a host was added, removed or lost."""

from pathlib import Path
from typing import Any

from ansible_collections.freehold.platform.plugins.plugin_utils.controller_action import ControllerAction

from freehold.state.fleet import ARRIVING, LEAVING, Fleet, FleetHost, Place

DOCUMENTATION = r"""
module: fleet_hosts
short_description: Record how many hosts a tier must have
description:
  - Changes C(hosts.json) of the inventory's state folder, on the controller, and no host.
  - Read the inventory again afterwards.
options:
  state:
    description: >-
      C(resized) records C(count) hosts and marks some as arriving or leaving. C(settled) records that the host C(name)
      has arrived or left. C(lost) records that it does not respond: it is used again only if no other is available.
    choices: [resized, settled, lost]
    required: true
  folder:
    description: The state folder.
    type: path
    required: true
  tier:
    description: Tier of the hosts.
    type: str
    required: true
  name:
    description: The host that has arrived or left, or is lost.
    type: str
  count:
    description: Number of hosts that the tier must have, including the declared ones.
    type: int
  declared:
    description: The tier's hosts in the inventory, each with its zone. They may include hosts that scaling added.
    type: dict
  zones:
    description: Zones in which the provider creates hosts. Empty if it creates none.
    type: list
    elements: str
    default: []
  network:
    description: The tier's network, for addresses of hosts that the provider creates.
    type: str
    default: ""
  taken:
    description: Names and addresses that are in use.
    type: list
    elements: str
    default: []
  standby:
    description: Standby hosts that can be added, each with C(name), C(zone) and C(address).
    type: list
    elements: dict
    default: []
  quorum:
    description: Whether the hosts need a majority. Then no zone may have half of them.
    type: bool
    default: false
"""


class ActionModule(ControllerAction):
    """One change of the record."""

    documentation = DOCUMENTATION
    required_if = [
        ("state", "resized", ["count", "declared"]),
        ("state", "settled", ["name"]),
        ("state", "lost", ["name"]),
    ]

    def apply(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Return C(arriving) and C(leaving), names, and whether the record changed."""
        fleet, dry = Fleet(Path(arguments["folder"])), bool(self._task.check_mode)
        if arguments["state"] == "settled":
            return {"changed": not dry and fleet.settle(arguments["tier"], arguments["name"])}
        if arguments["state"] == "lost":
            return {"changed": not dry and fleet.lose(arguments["tier"], [arguments["name"]])}
        place = Place(
            arguments["tier"],
            arguments["declared"],
            zones=arguments["zones"],
            network=arguments["network"],
            taken=arguments["taken"],
            standby=[FleetHost(**host) for host in arguments["standby"]],
            quorum=arguments["quorum"],
        )
        before, after = fleet.resize(arguments["count"], place, dry=dry)
        return {
            "changed": before != after,
            "arriving": [host.name for host in after if host.state == ARRIVING],
            "leaving": [host.name for host in after if host.state == LEAVING],
        }
