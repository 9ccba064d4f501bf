"""The access matrix: which service and which person may use what (docs/operate/people.md)."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import unquote

from freehold.model.need import IN_COMMANDS, OWN, USE
from freehold.model.services import read_services
from freehold.model.volumes import mounts
from freehold.state.secret_versions import current

# The kind of a thing, its name, and what is allowed.
Right = tuple[str, str, str]
# A password is of no use without one of these in `egress`. The edge publishes logins and buckets.
WAYS = {"database": {"postgres"}, "valkey": {"valkey"}, "queues": {"rabbitmq", "rabbitmq_proxy"}}
ON_HOSTS = {"read": "read status and logs", "operate": "read, restart services, run schedules", "administer": "root"}
IN_GRAFANA = {"read": "Viewer", "operate": "Editor", "administer": "Admin"}


def _passwords(host: Mapping[str, Any]) -> Iterator[tuple[object, Right]]:
    """Yield each password of a user whom the variables of a role create, with a right that it gives."""
    users = {one["name"]: one["password"] for one in host["postgres"]}
    for database in host["databases"]:
        yield users.get(database["owner"]), ("database", database["name"], OWN)
        yield from ((users.get(name), ("database", database["name"], USE)) for name in database.get("users") or [])
    for user in host["rabbitmq"]:
        for one in user.get("permissions") or []:
            has = (f"{key} {one[key]}" for key in ("read", "write", "configure") if one.get(key, "") not in ("", "^$"))
            yield user["password"], ("queues", one["vhost"], ", ".join(has))
    for user in host["valkey"]:
        yield from ((user["password"], ("valkey", pattern, USE)) for pattern in user["key_patterns"])
    for client in host["clients"]:
        may = "log users in" if "redirect_uris" in client else f"act as {', '.join(client.get('roles') or ['itself'])}"
        yield client["secret"], ("login", client["name"], may)


def _by_values(
    values: Sequence[object], passwords: Mapping[str, list[Right]], egress: Sequence[str]
) -> Iterator[Right]:
    """Yield the rights of a container that gets these values. A password can also be a part of a URL."""
    text = "\0".join(form for value in values for form in (str(value), unquote(str(value))))
    for right in (one for password, rights in passwords.items() if password in text for one in rights):
        if right[0] not in WAYS or WAYS[right[0]] & set(egress):
            yield right


def _services(inventory: Mapping[str, Any]) -> Iterator[tuple[str, ...]]:
    secrets = {name: value for host in inventory["hosts"] for name, value in host["secrets"].items()}
    passwords = {key: [("bucket", name, USE)] for name, key in inventory["bucket_keys"].items()}
    for password, right in dict.fromkeys(one for host in inventory["hosts"] for one in _passwords(host) if one[0]):
        passwords.setdefault(str(password), []).append(right)
    for service in read_services(inventory["services"])[0]:
        own, egress, once = current(inventory["stored"], service.name), service.egress, service.pre_deploy_secrets
        values = [*map(secrets.get, service.secrets), *service.settings.values(), *(one.value for one in own.values())]
        rights = [
            *(right for need in service.needs.values() for right in need.rights()),
            *(("volume", one.name, "read" if one.mode == "ro" else USE) for one in mounts(service.volumes)),
            *_by_values(values, passwords, egress),
            *((*one[:2], one[2] + IN_COMMANDS) for one in _by_values([*map(secrets.get, once)], passwords, egress)),
            *(("secret", name, "read") for name in [*service.secrets, *own]),
            *(("secret", name, "read" + IN_COMMANDS) for name in once),
            *(("network", name, "connect") for name in egress),
            *(("service", name, "call") for name in service.calls.values() if name != service.name),
        ]
        yield from (("service", service.name, *right) for right in sorted(set(rights)))


def _people(inventory: Mapping[str, Any]) -> Iterator[tuple[str, ...]]:
    people = inventory["people"]
    is_first = inventory["login"] not in ["", *(one["name"] for one in people)]
    yield "account", inventory["login"] if is_first else "first account", "host", "all", ON_HOSTS["administer"]
    for one in people:
        if one["ssh_keys"]:
            yield "person", one["name"], "host", "all", ON_HOSTS[one["role"]]
        if one["email"]:
            yield "person", one["name"], "page", "dashboards", IN_GRAFANA[one["role"]]
            yield "person", one["name"], "page", "logs", "search"
    for name, key in inventory["deploy_keys"].items():
        yield from (("deploy key", name, "service", service, "release") for service in key["services"])
        yield "deploy key", name, "repository", key["repository"], "send images"
    for bucket in inventory["buckets"]:
        if bucket.get("public"):
            yield "public", "everybody", "bucket", bucket["name"], "read"


def access_rows(inventory: Mapping[str, Any]) -> list[dict[str, str]]:
    """Return the matrix, without any secret. ansible/access.yml collects `inventory`."""
    if inventory["problems"]:
        raise ValueError(f"services: {'. '.join(inventory['problems'])}.")
    columns = ("type", "who", "kind", "name", "may")
    return [dict(zip(columns, row, strict=True)) for row in (*_services(inventory), *_people(inventory))]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"access_rows": access_rows}
