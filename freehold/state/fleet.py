"""The hosts that scaling added to those that an inventory declares, and which of them are arriving or leaving.

They are recorded in `hosts.json` in the inventory's state folder. The inventory plugin lab_state reads this file, so
all playbooks know the hosts. ansible/scale.yml changes it before anything else, so that the next run completes an
interrupted one.
"""

import ipaddress
import json
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from itertools import count as numbers
from pathlib import Path
from typing import Any

from freehold import files
from freehold.errors import UserError
from freehold.locks import locked

# An arriving host is not configured yet. A leaving host is no longer used, but may be kept if more hosts are needed. A
# lost host is a leaving one that is dead, so it is kept only if no other is available.
ARRIVING, PRESENT, LEAVING, LOST = "arriving", "present", "leaving", "lost"
GOING = (LEAVING, LOST)


class FleetError(UserError):
    """The requested hosts are not possible; the message tells the user why."""


@dataclass(frozen=True)
class FleetHost:
    """A host that scaling added."""

    name: str
    zone: str
    address: str
    state: str = ARRIVING


@dataclass(frozen=True)
class Place:
    """Where new hosts of a tier may be: what the inventory declares, and what is free beside it."""

    tier: str
    declared: Mapping[str, str]
    """Declared hosts of the tier, each with its zone. They never go."""
    zones: Sequence[str] = ()
    """Zones of hosts that a provider makes; empty where hosts are not made."""
    network: str = ""
    """Where a provider's hosts have their addresses."""
    taken: Sequence[str] = ()
    """Addresses and names that others have."""
    standby: Sequence[FleetHost] = ()
    """Hosts that wait to be taken in."""
    quorum: bool = False
    """Whether they decide by majority, so that no zone may have half of them."""

    def spare(self, hosts: Iterable[FleetHost]) -> list[FleetHost]:
        """Return the hosts that may be added: those on standby, and one new host for each zone."""
        known = {host.name for host in hosts}
        waiting = [host for host in self.standby if host.name not in known]
        if not self.zones:
            return waiting
        used = {*self.taken, *(host.address for host in hosts), *known}
        name = next(name for name in (f"{self.tier}{number}" for number in numbers(1)) if name not in used)
        free = (str(address) for address in ipaddress.ip_network(self.network).hosts() if str(address) not in used)
        address = next(free, "")
        return waiting + ([FleetHost(name, zone, address) for zone in self.zones] if address else [])


def resize(hosts: Sequence[FleetHost], wanted: int, place: Place) -> list[FleetHost]:
    """Return the added hosts of a tier that must have `wanted` hosts in all; raise FleetError if that is not possible.

    Hosts are added in the zone that has the fewest. There, leaving and standby hosts are used before a provider makes
    new ones. Hosts that are not configured yet are removed first, then hosts of the zone that has the most.
    """
    if wanted < len(place.declared):
        raise FleetError(
            f"{place.tier}: {wanted} is too few, because the inventory declares {', '.join(place.declared)}. "
            f"Request at least {len(place.declared)}, or remove a host from the inventory."
        )
    found = list(hosts)
    while True:
        staying = [host for host in found if host.state not in GOING]
        zones = Counter([*place.declared.values(), *(host.zone for host in staying)])
        missing = wanted - len(place.declared) - len(staying)
        if not missing:
            zone, most = max(zones.items(), key=lambda item: item[1], default=("", 0))
            if place.quorum and staying and 2 * most >= wanted:
                raise FleetError(
                    f"{place.tier}: of {wanted} hosts, {most} would be in zone {zone}. Without that zone, the others "
                    "would have no majority. Request one more or one fewer, and use hosts in three zones."
                )
            return found
        if missing < 0:
            victim = max(
                staying, key=lambda host: (host.state == ARRIVING, zones[host.zone], len(host.name), host.name)
            )
            found[found.index(victim)] = replace(victim, state=LEAVING)
            continue
        leaving = [host for host in found if host.state == LEAVING]
        made = leaving + list(place.standby)
        waiting = {host.name for host in place.standby}
        # One that was dead may be back: the last choice.
        lost = [host for host in found if host.state == LOST and host.name in waiting]
        spare = leaving + place.spare(found) or lost
        if not spare:
            raise FleetError(f"{place.tier}: {missing} more needed, but no other host is available.")
        chosen = min(spare, key=lambda host: (zones[host.zone], host not in made, host.zone, host.name))
        found = [host for host in found if host.name != chosen.name] + [replace(chosen, state=ARRIVING)]


class Fleet:
    """The file that says which hosts scaling added."""

    def __init__(self, folder: Path) -> None:
        """Set the inventory's state folder, without reading it."""
        self.file = folder / "hosts.json"
        self._lock = folder / "locks" / "hosts"

    def hosts(self) -> dict[str, list[FleetHost]]:
        """Return the added hosts by tier."""
        return {tier: [FleetHost(**host) for host in hosts] for tier, hosts in files.read_json(self.file).items()}

    def resize(self, wanted: int, place: Place, *, dry: bool = False) -> tuple[list[FleetHost], list[FleetHost]]:
        """Record the wanted number of hosts. Return the hosts before and after the change.

        What was added before may stand among the declared hosts.
        """
        with locked(self._lock):
            known = self.hosts()
            before = known.get(place.tier, [])
            added = {host.name for host in before}
            declared = {name: zone for name, zone in place.declared.items() if name not in added}
            after = resize(before, wanted, replace(place, declared=declared))
            if not dry:
                self._write(known | {place.tier: after})
        return before, after

    def lose(self, tier: str, names: Iterable[str]) -> bool:
        """Record that hosts are dead, so that the next `resize` replaces them; return whether this was not known."""
        lost = set(names)
        return self._change(tier, lambda host: replace(host, state=LOST) if host.name in lost else host)

    def settle(self, tier: str, name: str) -> bool:
        """Record that a new host is ready, or that a leaving one is removed. Return whether that changed the record."""

        def settled(host: FleetHost) -> FleetHost | None:
            return host if host.name != name else None if host.state in GOING else replace(host, state=PRESENT)

        return self._change(tier, settled)

    def _change(self, tier: str, change: Callable[[FleetHost], FleetHost | None]) -> bool:
        with locked(self._lock):
            known = self.hosts()
            after = list(filter(None, map(change, known.get(tier, []))))
            self._write(known | {tier: after})
        return known.get(tier, []) != after

    def into(self, inventory: Any) -> None:  # noqa: ANN401
        """Add the hosts to an Ansible inventory.

        All are in the group `fleet_added`. Those that a tier uses are also in its group, and in `fleet_arriving` until
        they are configured. Leaving and lost hosts are in `fleet_leaving` instead.
        """
        for group in ("fleet_added", "fleet_arriving", "fleet_leaving"):
            inventory.add_group(group)
        for tier, hosts in self.hosts().items():
            for host in hosts:
                groups = {ARRIVING: [tier, "fleet_arriving"], PRESENT: [tier]}.get(host.state, ["fleet_leaving"])
                for group in ["fleet_added", *groups]:
                    inventory.add_group(group)
                    inventory.add_host(host.name, group)
                # Of no tier any more where it leaves, which would say.
                inventory.set_variable(host.name, "fleet_tier", tier)
                inventory.set_variable(host.name, "zone", host.zone)
                inventory.set_variable(host.name, "address", host.address)

    def _write(self, hosts: Mapping[str, Sequence[FleetHost]]) -> None:
        kept = {
            tier: [asdict(host) for host in sorted(found, key=lambda host: host.name)] for tier, found in hosts.items()
        }
        text = json.dumps({tier: found for tier, found in kept.items() if found}, indent=2) + "\n"
        if not self.file.exists() or self.file.read_text(encoding="utf-8") != text:
            files.replace(self.file, text)
