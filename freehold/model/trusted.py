"""Needs with `trusted`: the host proxy logs in for the containers (docs/decisions/0064-trusted-stores.md)."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from freehold.model import passwords
from freehold.model.needs import KINDS

Entry = Mapping[str, Any]
# The key of `topology_needs` that lists the stores of a kind.
LISTS = {"postgres": "databases", "valkey": "valkeys"}


def trusted_stores(needs: Entry, services: Sequence[Entry], network_prefix: str) -> list[dict[str, Any]]:
    """Return the stores of `topology_needs` that trust one of these services, with the `port`.

    `gateways` has the login that it accepts at each address.
    """

    def logins(kind: str, names: Collection[str]) -> dict[str, Entry]:
        users = (one for one in services if one["name"] in names)
        return {f"{network_prefix}.{one['number']}.1": one["needs"][kind].get("accept", {}) for one in users}

    return [
        one | {"kind": kind, "port": usual[0], "gateways": gateways}
        for kind, key in LISTS.items()
        for one in needs[key]
        if (usual := KINDS[kind].usual_port) and (gateways := logins(kind, one.get("trusted", ())))
    ]


def trusted_ports(service: Entry) -> list[int]:
    """Return the ports of its gateway at which an item of `topology_services` needs no login."""
    kinds = (KINDS[kind] for kind, need in service["needs"].items() if need.get("trusted"))
    return [kind.usual_port[0] for kind in kinds if kind.usual_port]


def trusted_passwords(stores: Sequence[Entry], secret: object, rotation: passwords.Rotation) -> str:
    """Return HAProxy's map with the password of each Valkey among the `trusted_stores`, and the accepted logins."""
    # site.yml configures some host proxies before Valkey, which accepts the old password until the last step.
    if rotation.get("step") == "accept" and (change := rotation.get("secrets", {}).get(passwords.SECRET)):
        secret = change["old"]
    names = (one["name"] for one in stores if one["kind"] == "valkey")
    lines = [f"{name} {passwords.needs_password(secret, 'valkey', name)}\n" for name in names]
    for store in stores:
        for gateway, login in store["gateways"].items():
            words = (login.get(key, "").encode().hex() for key in ("password", "user", "database"))
            lines.append(f"{gateway}:{store['port']} {','.join(words)}\n")
    return "".join(lines)


def trusted_logins(databases: Iterable[Entry], networks: Sequence[str]) -> list[str]:
    """Return the lines of pg_hba.conf that let the host proxies in these networks work as the owners."""
    return [
        f'hostssl "{one["name"]}" "{one["owner"]}" {network} cert clientname=DN map=host_proxies'
        for one in databases
        if one.get("trusted")
        for network in networks
    ]
