"""Servers outside the platform, which the variable `external` describes (docs/reference/external.md)."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, urlsplit

from ansible_collections.freehold.platform.plugins.filter.needs_options import read_needs

HOST = r"[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?"
PORT = "[1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]"
SMTP_WITH_TLS = "465"
# The keys of an entry for each kind of need, with their defaults. Those with None are required.
KEYS: dict[str, dict[str, str | None]] = {
    "postgres": {
        **dict.fromkeys(("host", "database", "user", "password")),
        **dict.fromkeys(("read_host", "owner", "owner_password"), ""),
        "port": "5432",
        "sslmode": "verify-full",
    },
    "bucket": {**dict.fromkeys(("url", "bucket", "access_key", "secret_key")), "region": "us-east-1"},
    "mail": {"host": None, "sender": None, "port": "587", "user": "", "password": ""},
}
FORMS = {
    "host": (HOST, "a name or an IPv4 address, without a port"),
    "read_host": (HOST, "a name or an IPv4 address, without a port"),
    "port": (PORT, "a number from 1 to 65535"),
    "url": (rf"(?i:https?)://{HOST}(:({PORT}))?/?", "an address such as https://s3.example.com, without a path"),
    "sslmode": ("verify-full|verify-ca|require|disable", "verify-full, verify-ca, require or disable"),
    "ca": (r"(?s).*-----BEGIN CERTIFICATE-----.+", "the text of a certificate in PEM"),
}
ONE_LINE = (r"[^\r\n\0]+", "one line of text")


def _network(text: object) -> ipaddress.IPv4Network | None:
    try:
        return ipaddress.IPv4Network(str(text), strict=False)
    except ValueError:
        return None


@dataclass(frozen=True)
class Server:
    """An entry of `external`, as one kind of need reads it."""

    kind: str
    name: str
    entry: Mapping[str, Any]

    def __getitem__(self, key: str) -> str:
        """Return a value or its default."""
        value = self.entry.get(key)
        return KEYS[self.kind].get(key) or "" if value in (None, "") else str(value).strip("\r\n")

    def problems(self) -> Iterator[str]:
        """Yield a message for each wrong key. It shows no value, which may be a secret."""
        place, known = f"external.{self.name}", [*KEYS[self.kind], "networks", "ca"]
        for key, value in self.entry.items():
            pattern, right = FORMS.get(key, ONE_LINE)
            if key not in known:
                yield f"`{place}` can have {', '.join(known)} for `needs.{self.kind}` (it has {key})"
            elif key == "networks":
                if not isinstance(value, list | None) or not all(map(_network, value or [])):
                    yield f"`{place}.networks` must be a list of IPv4 networks such as [10.0.3.0/24]"
            elif isinstance(value, Mapping | list | bool) or (self[key] and not re.fullmatch(pattern, self[key])):
                yield f"`{place}.{key}` must be {right}"
        required = [key for key, default in KEYS[self.kind].items() if default is None]
        pairs = (("owner", "owner_password"), ("user", "password"))
        required += [key for pair in pairs for key in pair if any(self[one] for one in pair)]
        if missing := [key for key in dict.fromkeys(required) if not self[key]]:
            yield f"`{place}` lacks {', '.join(missing)}"

    def way(self) -> dict[str, Any]:
        """Return the `port` and `networks` to open in the firewall. With `internet`, also all public addresses."""
        hosts, port = [self["host"], self["read_host"]], self["port"]
        if self.kind == "bucket":
            url = urlsplit(self["url"])
            hosts, port = [str(url.hostname)], str(url.port or (443 if url.scheme == "https" else 80))
        given = self.entry.get("networks") or []
        found = [network for one in (*given, *hosts) if (network := _network(one))]
        return {
            "port": int(port),
            "networks": list(map(str, ipaddress.collapse_addresses(found))),
            "internet": not given and any(host and not _network(host) for host in hosts),
        }

    def _url(self, scheme: str, user: str, password: str, host: str) -> str:
        login = f"{quote(self[user], safe='')}:{quote(self[password], safe='')}@" if self[user] else ""
        return f"{scheme}://{login}{host}:{self['port']}"

    def variables(self, *, as_owner: bool, authorities: str) -> dict[str, str]:
        """Return the environment variables of a service. `authorities` is a file in its containers."""
        if self.kind == "postgres":
            login = ("owner", "owner_password") if as_owner and self["owner"] else ("user", "password")
            # With this file, libpq would verify the certificate for `require` too.
            trust = f"&sslrootcert={authorities}" * self["sslmode"].startswith("verify")
            end = f"/{quote(self['database'], safe='')}?sslmode={self['sslmode']}{trust}"
            return {
                "DATABASE_URL": self._url("postgresql", *login, self["host"]) + end,
                "DATABASE_READ_URL": self._url("postgresql", *login, self["read_host"] or self["host"]) + end,
            }
        if self.kind == "bucket":
            return {
                "AWS_ENDPOINT_URL": self["url"].rstrip("/"),
                "AWS_REGION": self["region"],
                "AWS_DEFAULT_REGION": self["region"],
                "AWS_BUCKET": self["bucket"],
                "AWS_ACCESS_KEY_ID": self["access_key"],
                "AWS_SECRET_ACCESS_KEY": self["secret_key"],
            }
        scheme = "smtps" if self["port"] == SMTP_WITH_TLS else "smtp"
        return {
            "SMTP_URL": self._url(scheme, "user", "password", self["host"]),
            "SMTP_FROM": self["sender"],
            **{f"SMTP_{key.upper()}": self[key] for key in ("host", "port", "user", "password")},
        }


def servers(needs: Mapping[str, Mapping[str, Any]], external: object) -> list[Server]:
    """Return the servers of a service's needs, as far as `external` has them."""
    known = external if isinstance(external, Mapping) else {}
    return [
        Server(kind, need["from"], known[need["from"]])
        for kind, need in needs.items()
        if "from" in need and isinstance(known.get(need["from"]), Mapping)
    ]


def external_needs(services: Iterable[Mapping[str, Any]], external: object) -> dict[str, list[Any]]:
    """Return the `problems` of the entries that services use, and the `ways` to them. Nothing of it is secret."""
    problems, ways = [], []
    for service in (one for one in services if isinstance(one, Mapping)):
        needs, name = read_needs(service)[0], service.get("name")
        found = {server.kind: server for server in servers(needs, external)}
        for kind in (kind for kind, need in needs.items() if "from" in need):
            if kind not in found:
                problems.append(f"`needs.{kind}` of {name} uses `external.{needs[kind]['from']}`, which is missing")
            elif wrong := list(found[kind].problems()):
                problems += wrong
            else:
                ways.append({"service": name, "kind": kind, **found[kind].way()})
    return {"problems": list(dict.fromkeys(problems)), "ways": ways}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"external_needs": external_needs}
