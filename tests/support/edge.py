"""What the HAProxy of the edge hosts does with one of the hosts behind it."""

import csv
import re
from collections.abc import Collection, Iterator, Mapping

import yaml

from tests import ROOT
from tests.support.site import Site

ASK = "echo 'show stat' | sudo socat -t 5 - UNIX-CONNECT:/run/haproxy/admin.sock"

Server = Mapping[str, str]


def connect_seconds() -> float:
    """Return how long HAProxy waits for a connection to a host before it tries another one."""
    defaults = yaml.safe_load((ROOT / "roles/haproxy/defaults/main.yml").read_text(encoding="utf-8"))
    return float(defaults["haproxy_connect_timeout_ms"]) / 1000


def servers(statistics: str, host: str) -> list[Server]:
    """Return the entry of a host in each backend, from what HAProxy answers to `show stat`."""
    rows = csv.DictReader(statistics.removeprefix("# ").splitlines())
    return [row for row in rows if row["svname"] == host]


def unused(statistics: str, singletons: Collection[str] = ()) -> list[str]:
    """Return a complaint for each server that HAProxy does not use. Backends `local.*` repeat the state of its host."""
    rows = list(csv.DictReader(statistics.removeprefix("# ").splitlines()))
    served = {row["pxname"] for row in rows if row["svname"] == "BACKEND" and row["act"] == "1"}
    return [
        f"{row['pxname']}/{row['svname']} is {row['status']}"
        for row in rows
        if not (row["pxname"] in served and re.split("[_.]", row["pxname"])[0] in singletons)
        if row["svname"] not in ("FRONTEND", "BACKEND") and not row["status"].startswith(("UP", "no check"))
        if not row["pxname"].startswith("local.")
    ]


def is_used(server: Server) -> bool:
    """Return whether HAProxy sends requests to a server."""
    return not server["status"].startswith("DOWN")


def _of(site: Site, host: str) -> Iterator[tuple[str, Server]]:
    for edge in site.groups["edge"]:
        for server in servers(site.ask(edge, ASK), host):
            yield edge, server


def in_use(site: Site, host: str) -> list[str]:
    """Return a complaint for each backend that still sends requests to a host."""
    return [f"{edge}: {server['pxname']} uses {host}" for edge, server in _of(site, host) if is_used(server)]


def requests_sent(site: Site, host: str) -> int:
    """Return how many times an edge host chose a host for a request, also where the host did not answer."""
    return sum(int(server["lbtot"]) for _, server in _of(site, host))


def canaries(site: Site) -> list[str]:
    """Return the share of each canary, and each server without weight, on all edge hosts."""
    found = []
    for edge in site.groups["edge"]:
        found += site.ask(edge, ASK.replace("show stat", "show map /etc/haproxy/canaries.map")).strip().splitlines()
        rows = csv.DictReader(site.ask(edge, ASK).removeprefix("# ").splitlines())
        found += [f"{row['pxname']}/{row['svname']}" for row in rows if (row["type"], row["uweight"]) == ("2", "0")]
    return found
