"""`bans`: list the addresses that the edge refuses, and lift a ban."""

import ipaddress
import json
import re
import shlex
from dataclasses import asdict, dataclass

from freehold.errors import UserError, WrongValueError
from freehold.operations.edge import edge_hosts
from freehold.terminal.progress import console

_ENTRY = re.compile(r" key=(\S+) .* gpt0=([0-9]+)")


@dataclass(frozen=True)
class Ban:
    """An address, or a network of IPv6. `count` includes its earlier bans."""

    address: str
    seconds_left: int
    count: int


def _client(text: str) -> str:
    """Return an address as the edge knows its client."""
    address = ipaddress.ip_address(text)
    if isinstance(address, ipaddress.IPv6Address):
        return str(address.ipv4_mapped or ipaddress.IPv6Network((address, 64), strict=False))
    return str(address)


def _tell(*commands: str) -> str:
    return f"echo {shlex.quote(';'.join(commands))} | socat -t 10 stdio /run/haproxy/admin.sock"


def read(printed: str) -> list[Ban]:
    """Return the bans that have not ended, from a host's time and its two tables."""
    now, _, tables = printed.partition("\n")
    ends, counts = (
        {_client(key): int(value) for key, value in _ENTRY.findall(table)}
        for table in tables.partition("# table: edge/earlier")[::2]
    )
    return [Ban(client, end - int(now), counts.get(client, 1)) for client, end in ends.items() if end > int(now)]


def _bans(inventory: str) -> list[Ban]:
    answers = edge_hosts.run(inventory, "date +%s; " + _tell("show table edge/bans", "show table edge/earlier"))
    if not any("# table: edge/bans" in printed for printed in answers.values()):
        raise UserError("The edge bans nobody. Set haproxy_ban_after (docs/deploy/protection.md#limits).")
    everywhere = sorted(
        (ban for printed in answers.values() for ban in read(printed)), key=lambda ban: ban.seconds_left
    )
    return sorted({ban.address: ban for ban in everywhere}.values(), key=lambda ban: ban.address)


def show(inventory: str, *, as_json: bool) -> None:
    """Print the bans."""
    found = _bans(inventory)
    if as_json:
        print(json.dumps([asdict(ban) for ban in found], indent=2))
        return
    lines = [f"{ban.address:<18} {ban.seconds_left:>7} s left   ban number {ban.count}" for ban in found]
    console.print("\n".join(lines) or "No address is banned.")


def lift(inventory: str, address: str) -> None:
    """End the ban of an address on all edge hosts, and forget its earlier ones."""
    try:
        client = _client(address.strip().removesuffix("/64"))
    except ValueError:
        raise WrongValueError("lift", f"must be an IP address (it is {address})") from None
    if client not in [ban.address for ban in _bans(inventory)]:
        raise UserError(f"{client} is not banned. `freehold bans` lists the addresses that are.")
    key = client.removesuffix("/64") if ":" in client else f"::ffff:{client}"
    # Hosts share changed entries, but not their removal. A new end also starts a new count of offences.
    ended = _tell(f"set table edge/bans key {key} data.gpt0 NOW", f"set table edge/earlier key {key} data.gpt0 0")
    answers = edge_hosts.run(inventory, ended.replace("NOW", "'$(date +%s)'"))
    if refused := [f"{host}: {printed.strip()}" for host, printed in answers.items() if printed.strip()]:
        raise UserError(f"The ban was not lifted on {'; '.join(refused)}")
    console.print(f"Lifted the ban of {client}.")
