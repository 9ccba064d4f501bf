"""Needs with `trusted`: the host proxy logs in for the containers (docs/decisions/0064-trusted-stores.md)."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from freehold.model import passwords
from freehold.model.needs import KINDS

Entry = Mapping[str, Any]
# The key of `topology_needs` that lists the stores of a kind.
LISTS = {"postgres": "databases", "valkey": "valkeys"}


def trusted_stores(needs: Entry, services: Sequence[Entry], network_prefix: str) -> list[dict[str, Any]]:
    """Return the stores of `topology_needs` that trust one of these services, with the `gateways` and the `port`."""
    return [
        one | {"kind": kind, "port": usual[0], "gateways": gateways}
        for kind, key in LISTS.items()
        for one in needs[key]
        if (usual := KINDS[kind].usual_port)
        and (gateways := [f"{network_prefix}.{s['number']}.1" for s in services if s["name"] in one.get("trusted", ())])
    ]


def trusted_ports(service: Entry) -> list[int]:
    """Return the ports of its gateway at which an item of `topology_services` needs no login."""
    kinds = (KINDS[kind] for kind, need in service["needs"].items() if need.get("trusted"))
    return [kind.usual_port[0] for kind in kinds if kind.usual_port]


def trusted_passwords(stores: Iterable[Entry], secret: object, rotation: passwords.Rotation) -> str:
    """Return HAProxy's map with the password of each Valkey among the `trusted_stores`."""
    # site.yml configures some host proxies before Valkey, which accepts the old password until the last step.
    if rotation.get("step") == "accept" and (change := rotation.get("secrets", {}).get(passwords.SECRET)):
        secret = change["old"]
    names = (one["name"] for one in stores if one["kind"] == "valkey")
    return "".join(f"{name} {passwords.needs_password(secret, 'valkey', name)}\n" for name in names)


def trusted_logins(databases: Iterable[Entry], networks: Sequence[str]) -> list[str]:
    """Return the lines of pg_hba.conf that let the host proxies in these networks work as the owners."""
    return [
        f'hostssl "{one["name"]}" "{one["owner"]}" {network} cert clientname=DN map=host_proxies'
        for one in databases
        if one.get("trusted")
        for network in networks
    ]
