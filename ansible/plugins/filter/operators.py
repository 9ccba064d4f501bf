"""Read `topology_operators` (docs/operate/people.md)."""

import re
from collections import Counter
from collections.abc import Mapping
from typing import Any

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import load_ssh_public_key

ROLES = ("read", "operate", "administer")
KEYS = ("name", "role", "email", "ssh_keys")
# Packages create these accounts after the operators have theirs.
TAKEN = (
    *("root", "postgres", "pgbouncer", "etcd", "valkey", "rabbitmq", "epmd", "haproxy", "swift", "keycloak", "jaeger"),
    *("prometheus", "grafana", "victorialogs", "oauth2-proxy", "openbao", "docker-registry", "autoscaler", "syslog-ng"),
    *("www-data", "pdns", "bird", "freehold-deploy"),
)


def _key(name: str, line: str) -> str:
    """Return the type and the key, without its comment."""
    key = " ".join(line.split()[:2])
    try:
        load_ssh_public_key(key.encode())
    except ValueError, UnsupportedAlgorithm:
        # Only its start, because it may be a private key.
        raise ValueError(
            f"`ssh_keys` of {name} must have the text of .pub files (one begins with {line[:24]})"
        ) from None
    return key


def _person(given: object) -> dict[str, Any]:
    if not isinstance(given, Mapping):
        raise TypeError(f"each entry must have {', '.join(KEYS)} (one is {given})")
    name, role, email = (str(given.get(key) or "").strip().lower() for key in KEYS[:3])
    if not re.fullmatch("[a-z][a-z0-9_.-]{0,31}", name):
        raise ValueError(f"`name` must have at most 32 of a-z, 0-9 and _.-, starting with a letter (it is {name})")
    if name in TAKEN:
        raise ValueError(f"the platform has an account {name} itself: choose another `name`")
    if unknown := [str(key) for key in given if key not in KEYS]:
        raise ValueError(f"{name} can have {', '.join(KEYS)} (it has {', '.join(unknown)})")
    if role not in ROLES:
        raise ValueError(f"`role` of {name} must be one of {', '.join(ROLES)} (it is {role or 'missing'})")
    if email and not re.fullmatch(r"[\w.+'-]{1,64}@[\w.-]{1,190}", email):
        raise ValueError(f"`email` of {name} must be an address such as ada@example.com (it is {email})")
    texts = given.get("ssh_keys") or []
    lines = "\n".join(map(str, texts if isinstance(texts, list) else [texts])).replace("\ufeff", "").splitlines()
    keys = list(dict.fromkeys(_key(name, line) for line in lines if line.strip()))
    if not (email or keys):
        raise ValueError(f"{name} needs an `email` for the pages, `ssh_keys` for the hosts, or both")
    return {"name": name, "role": role, "email": email, "ssh_keys": keys}


def operator_problems(given: object) -> list[str]:
    """Return a message for each wrong entry."""
    if not isinstance(given, list | None):
        return ["it must be a list"]
    problems, people = [], []
    for entry in given or []:
        try:
            people.append(_person(entry))
        except (TypeError, ValueError) as error:
            problems.append(str(error))
    used = Counter(value for one in people for value in (one["name"], one["email"], *one["ssh_keys"]) if value)
    return problems + [f"two people have {value}" for value, count in used.items() if count > 1]


def operators(given: list[object] | None) -> list[dict[str, Any]]:
    """Return the entries with all keys. A wrong one is an error, since leaving it out would remove a person."""
    if problems := operator_problems(given):
        raise ValueError(f"topology_operators: {'; '.join(problems)}.")
    return list(map(_person, given or []))


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (operators, operator_problems)}
