#!/usr/bin/python
"""Find the interface for the virtual IP, and refuse an address that another machine uses."""

from __future__ import annotations

import json
import re
import select
import socket
import struct
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = r"""
module: virtual_address
short_description: Find the interface for the virtual IP, and refuse an address that another machine uses
description:
  - Uses ARP to find the machine that has the virtual IP. If it is neither this host nor one of its peers, the module
    fails.
  - Changes nothing, in check mode or not.
options:
  address:
    description: The virtual IP.
    type: str
    required: true
  own:
    description: This host's own address. The virtual IP goes to the same interface.
    type: str
    required: true
  peers:
    description: Addresses of the other hosts that can have the virtual IP.
    type: list
    elements: str
    default: []
  is_shared:
    description: Whether the address is in the network of the hosts, so that another machine there could have it.
    type: bool
    default: true
  wait_seconds:
    description: How long to wait for answers, in seconds.
    type: float
    default: 0.5
author: Freehold
"""

RETURN = r"""
interface:
  description: Name of the interface with the host's own address.
  type: str
  returned: success
network_file:
  description: >-
    Name of the file with which systemd-networkd configures the interface. Empty if there is none, or if it has
    C(KeepConfiguration) already.
  type: str
  returned: success
holder:
  description: >-
    Which host has the virtual IP now, C(self), C(peer) or C(nobody). C(unknown) if it is another host and C(is_shared)
    is false.
  type: str
  returned: success
"""

ETH_P_ARP = 0x0806
REQUEST, REPLY = 1, 2


def arp_answers(interface: str, own: str, targets: list[str], seconds: float) -> dict[str, set[str]]:
    """Return the hardware addresses that answer for each target, until each has one or the time is over."""
    found: dict[str, set[str]] = {target: set() for target in targets}
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ARP)) as packets:
        packets.bind((interface, ETH_P_ARP))
        hardware = packets.getsockname()[4]
        for target in targets:
            packets.send(
                b"\xff" * 6
                + hardware
                + struct.pack("!HHHBBH", ETH_P_ARP, 1, 0x0800, 6, 4, REQUEST)
                + hardware
                + socket.inet_aton(own)
                + b"\0" * 6
                + socket.inet_aton(target)
            )
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0 and not all(found.values()):
            if not select.select([packets], [], [], left)[0]:
                continue
            frame = packets.recv(128)
            if len(frame) >= 42 and struct.unpack("!H", frame[20:22])[0] == REPLY:
                sender, address = frame[22:28], socket.inet_ntoa(frame[28:32])
                if address in found and sender != hardware:
                    found[address].add(sender.hex(":"))
    return found


def network_file(module: AnsibleModule, interface: str) -> str:
    """Return the name of the file of systemd-networkd by which it would remove other addresses from the interface."""
    if not Path("/run/systemd/netif/state").exists():
        return ""
    status, shown, _ = module.run_command(["networkctl", "--json=short", "status", interface])
    file = Path("" if status else json.loads(shown).get("NetworkFile", ""))
    if not file.is_file() or re.search(r"^\s*KeepConfiguration\s*=", file.read_text(errors="replace"), re.MULTILINE):
        return ""
    return file.name


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str", "required": True},
            "own": {"type": "str", "required": True},
            "peers": {"type": "list", "elements": "str", "default": []},
            "is_shared": {"type": "bool", "default": True},
            "wait_seconds": {"type": "float", "default": 0.5},
        },
        supports_check_mode=True,
    )
    address, own, peers = module.params["address"], module.params["own"], module.params["peers"]
    links = json.loads(module.run_command(["ip", "-json", "-4", "address", "show"], check_rc=True)[1])
    carried = {info["local"]: link["ifname"] for link in links for info in link.get("addr_info", [])}
    if own not in carried:
        module.fail_json(
            msg=f"address: no interface of this host has {own}. The host has {', '.join(sorted(carried))}. "
            "Correct `address` of the host in the inventory."
        )
    holder = "self" if address in carried else "unknown"
    if address not in carried and module.params["is_shared"]:
        answers = arp_answers(carried[own], own, [address, *peers], module.params["wait_seconds"])
        holders = answers.pop(address)
        strangers = holders.difference(*answers.values())
        if strangers:
            module.fail_json(
                msg=f"topology_vip {address} is already in use by a machine that is not an edge host: "
                f"{', '.join(sorted(strangers))} answers on {carried[own]}. Choose a free address."
            )
        holder = "peer" if holders else "nobody"
    module.exit_json(
        changed=False, interface=carried[own], holder=holder, network_file=network_file(module, carried[own])
    )


if __name__ == "__main__":
    main()
