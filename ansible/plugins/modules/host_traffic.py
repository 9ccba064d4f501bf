#!/usr/bin/python
"""Let the requests to a host end before it stops, and let it take requests again."""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils import draining
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.haproxy import Haproxy
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_for, wait_while

DOCUMENTATION = r"""
module: host_traffic
short_description: Drain the services behind a host proxy, or a port
description:
  - C(drained) tells the edges to send all services' requests to other hosts, and waits for the open ones.
  - C(serving) undoes that, and waits until the services in C(awaited) are ready.
  - C(closed) refuses new connections to C(port), waits for the open ones, and stops C(unit).
options:
  state: {type: str, choices: [drained, serving, closed], required: true}
  socket: {description: Runtime socket of the host proxy., type: path}
  announce_seconds: {description: Time until every proxy has checked this host., type: int, default: 0}
  awaited: {description: Names of services., type: list, elements: str, default: []}
  port: {type: int}
  unit: {type: str}
  timeout: {description: Maximum number of seconds for the wait., type: int, required: true}
"""

PREFIX = "service-"


def backends(proxy: Haproxy) -> dict[str, dict[str, str]]:
    """Return the statistics of each service."""
    rows = [row for row in proxy.statistics() if row["svname"] == "BACKEND" and row["pxname"].startswith(PREFIX)]
    return {row["pxname"].removeprefix(PREFIX): row for row in rows}


def drain(parameters: dict[str, Any]) -> None:
    """Announce the drain, and wait for open requests. Streams do not end by themselves; their clients connect again."""
    proxy = Haproxy(parameters["socket"])
    for name in backends(proxy):
        proxy.tell(f"add map virt@draining {name} 1")
    time.sleep(parameters["announce_seconds"])
    wait_for(lambda: all(row["scur"] == "0" for row in backends(proxy).values()), parameters["timeout"])


def serve(parameters: dict[str, Any]) -> None:
    """End the announcement, and wait until the services have passed a check."""
    proxy = Haproxy(parameters["socket"])
    draining.allow_new_connections()
    # Without a service, the proxy has no such map.
    if backends(proxy):
        proxy.tell("clear map virt@draining")

    def missing() -> list[str]:
        ready = {row["pxname"] for row in proxy.statistics() if "L7OK" in row["check_status"]}
        return [name for name in parameters["awaited"] if PREFIX + name not in ready]

    if names := wait_while(missing, parameters["timeout"], pause=1):
        raise OSError(f"{', '.join(names)} is not ready after {parameters['timeout']} s")


def close(parameters: dict[str, Any]) -> None:
    """Stop a unit after the last connection to its port."""
    ports = [parameters["port"]]
    with draining.no_new_connections(ports, "reject with tcp reset"):
        wait_for(lambda: not draining.clients(ports), parameters["timeout"])
        run("systemctl", "stop", parameters["unit"])


STATES = {"drained": drain, "serving": serve, "closed": close}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "socket": {"type": "path"},
            "announce_seconds": {"type": "int", "default": 0},
            "awaited": {"type": "list", "elements": "str", "default": []},
            "port": {"type": "int"},
            "unit": {"type": "str"},
            "timeout": {"type": "int", "required": True},
        },
        required_if=[
            ("state", "drained", ["socket"]),
            ("state", "serving", ["socket"]),
            ("state", "closed", ["port", "unit"]),
        ],
    )
    try:
        STATES[module.params["state"]](module.params)
    except OSError as error:
        module.fail_json(msg=str(error))
    module.exit_json(changed=module.params["state"] != "serving")


if __name__ == "__main__":
    main()
