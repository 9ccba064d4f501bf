#!/usr/bin/python
"""Move users away from an edge host without breaking a connection, and ask it whether another host can be spared."""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils import draining
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.haproxy import Haproxy
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_for, wait_while

DOCUMENTATION = r"""
module: edge_traffic
short_description: Drain an edge host, or let it serve users again
description:
  - A connection breaks when the virtual IP moves. So C(drained) first makes HAProxy close each connection after its
    next response, and waits until the older ones have ended. Then new connections wait for a moment, while the last
    requests end and keepalived hands the address over. Their clients repeat the first packet, and reach the next host.
  - An address that is announced with BGP is withdrawn at the same moment.
  - With neither, C(drained) refuses new connections instead, so that clients try the next DNS record.
  - With C(announce_seconds), it first fails the checks of name servers and load balancers for that long.
  - C(serving) undoes that, except that it starts no unit.
  - C(spared) waits until each backend in which C(host) is up has another host that is up, and fails otherwise.
options:
  state: {type: str, choices: [drained, serving, spared], required: true}
  socket: {description: Runtime socket of HAProxy., type: path, required: true}
  ports: {description: Ports for users., type: list, elements: int}
  vip: {description: "The virtual IP, if there is one.", type: str}
  announce_seconds: {description: Time until clients have forgotten this host., type: int, default: 0}
  bgp: {description: Whether the host announces an address., type: bool, default: false}
  host: {description: The host to be spared., type: str}
  ignored: {description: Services that may be down with that host., type: list, elements: str, default: []}
"""

# HAProxy closes a connection that has been idle for a minute. Those that last longer are streams, or use HTTP/2.
IDLE_SECONDS = 65
# A client repeats its first packet after one, three and seven seconds.
LAST_REQUESTS_SECONDS = 1.5
SPARE_SECONDS = 60
# Until all name servers have checked this host again.
DNS_CHECK_SECONDS = 3
# Until the routers send new connections to another host.
ROUTER_SECONDS = 2


def has_http2(edge: Haproxy) -> bool:
    """Return whether a client has a connection with HTTP/2."""
    return any(row["svname"] == "FRONTEND" and int(row["h2_open_connections"] or 0) for row in edge.statistics())


def drain(edge: Haproxy, parameters: dict[str, Any]) -> None:
    """Let users' connections end, and give the virtual IP up."""
    ports, vip = parameters["ports"], parameters["vip"]
    if parameters["announce_seconds"]:
        edge.tell("add map virt@checks leaving 1")
        time.sleep(DNS_CHECK_SECONDS + parameters["announce_seconds"])
    edge.tell("add map virt@edge leaving 1")
    older = draining.clients(ports)
    # Each request costs a TLS handshake from now on, so look often at first. Busy connections end soon.
    if not wait_for(lambda: not older & draining.clients(ports), 2, pause=0.05):
        wait_for(lambda: not older & draining.clients(ports), IDLE_SECONDS, pause=0.5)
    with draining.no_new_connections(ports, "drop" if vip or parameters["bgp"] else "reject with tcp reset"):
        wait_for(lambda: not draining.clients(ports) or has_http2(edge), LAST_REQUESTS_SECONDS, pause=0.02)
        if has_http2(edge):
            # Only a process that stops tells these clients to close their connections. New ones wait meanwhile.
            run("systemctl", "reload", "haproxy")
            wait_for(lambda: not draining.clients(ports), LAST_REQUESTS_SECONDS, pause=0.02)
        if units := ["keepalived"] * bool(vip) + ["edge-bgp"] * parameters["bgp"]:
            run("systemctl", "stop", *units)
        if parameters["bgp"]:
            time.sleep(ROUTER_SECONDS)
        if parameters["announce_seconds"] or not vip:
            run("systemctl", "stop", "haproxy")


def needed_by(edge: Haproxy, host: str, ignored: list[str]) -> list[str]:
    """Return the backends in which no other host is up than this one, except those of the ignored services."""
    up: dict[str, list[str]] = {}
    for row in edge.statistics():
        if row["svname"] not in {"FRONTEND", "BACKEND"} and row["status"].startswith("UP") and row["check_status"]:
            up.setdefault(row["pxname"], []).append(row["svname"])
    return [backend for backend, hosts in up.items() if hosts == [host] and backend.partition("_")[0] not in ignored]


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["drained", "serving", "spared"], "required": True},
            "socket": {"type": "path", "required": True},
            "ports": {"type": "list", "elements": "int"},
            "vip": {"type": "str", "default": ""},
            "announce_seconds": {"type": "int", "default": 0},
            "bgp": {"type": "bool", "default": False},
            "host": {"type": "str"},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        required_if=[("state", "drained", ["ports"]), ("state", "spared", ["host"])],
    )
    state, host, ignored = (module.params[name] for name in ("state", "host", "ignored"))
    edge = Haproxy(module.params["socket"])
    try:
        if state == "drained":
            drain(edge, module.params)
        elif state == "serving":
            draining.allow_new_connections()
            edge.tell("clear map virt@edge")
            if module.params["announce_seconds"]:
                edge.tell("clear map virt@checks")
        elif alone := ", ".join(wait_while(lambda: needed_by(edge, host, ignored), SPARE_SECONDS, pause=1)):
            module.fail_json(
                msg=f"{host} is not stopped, because no other host answers for {alone}. "
                "Run a second replica on another host, or allow downtime."
            )
    except OSError as error:
        module.fail_json(msg=f"edge: {error}")
    module.exit_json(changed=state != "spared")


if __name__ == "__main__":
    main()
