"""The form in which compose.yml keeps the entries of Compose projects: only the keys of READABLE are not encrypted.

AES-SIV gives the same text for the same value, so the file changes only where an entry does.
"""

import base64
import hashlib
import json
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from typing import Any

lazy from cryptography.exceptions import InvalidTag
lazy from cryptography.hazmat.primitives.ciphers.aead import AESSIV

from freehold.errors import UserError

# The variables of the vault. Earlier keys only decrypt.
KEY, EARLIER_KEYS = "topology_compose_key", "topology_compose_keys_previous"
MARK = "encrypted:v1:"
# Of a need, only the `name` is readable.
READABLE = frozenset(
    {
        *("name", "image", "archive", "kind", "number", "hosts", "replicas", "confinement", "memory_mb", "cpus"),
        *("port", "start_seconds", "after", "calls", "aliases", "egress", "volumes"),
    }
)

Entries = Sequence[Mapping[str, Any]]


class WrongKeyError(UserError):
    """No key decrypts a value."""

    def __init__(self, place: Sequence[str]) -> None:
        super().__init__(
            f"{KEY} of the vault does not decrypt `{'.'.join(place[2:])}` of {place[1]} in compose.yml. Take "
            "compose.yml and the vault from the same commit, and do not edit encrypted values."
        )


def encrypted(project: str, entries: Entries, key: Callable[[], str]) -> list[dict[str, Any]]:
    """Return entries as the file has them. `key` is called only if there is something to encrypt."""

    def encrypt(value: object, place: tuple[str, ...]) -> object:
        if isinstance(value, bool) or value in ([], {}):
            return value
        text = json.dumps(value, ensure_ascii=False, sort_keys=True, separators=(",", ":"))
        return MARK + base64.b64encode(_cipher(key()).encrypt(text.encode(), _bound(place))).decode()

    return [_with_private(project, one, encrypt) for one in entries]


def decrypted(project: str, entries: Entries, keys: Callable[[], Sequence[str]]) -> list[dict[str, Any]]:
    """Return the entries of the file with all their values. Raises WrongKeyError if none of the `keys` fits."""

    def decrypt(value: object, place: tuple[str, ...]) -> object:
        is_encrypted = isinstance(value, str) and value.startswith(MARK)
        return json.loads(_opened(str(value), place, tuple(keys()))) if is_encrypted else value

    return [_with_private(project, one, decrypt) for one in entries]


def opened(
    projects: Mapping[str, Entries], keys: Callable[[], Sequence[str]], *, is_lab: bool
) -> dict[str, list[dict[str, Any]]]:
    """Return the entries of each project. Labs share a file but no key, so a lab has only the projects of its own."""
    found = {}
    for project, entries in projects.items():
        try:
            found[project] = decrypted(project, entries, keys)
        except WrongKeyError:
            if not is_lab:
                raise
    return found


def _with_private(
    project: str, entry: Mapping[str, Any], change: Callable[[object, tuple[str, ...]], object]
) -> dict[str, Any]:
    """Return an entry in which each value that may not be readable is changed."""

    def of(value: object, *path: str) -> object:
        if path[0] in READABLE or path[::2] == ("needs", "name"):
            return value
        if path[0] == "needs" and len(path) < 3 and isinstance(value, Mapping):
            return {key: of(item, *path, key) for key, item in value.items()}
        return change(value, (project, str(entry.get("name")), *path))

    return {key: of(value, key) for key, value in entry.items()}


@cache
def _cipher(key: str) -> AESSIV:
    """Return the cipher of a key. That is random, so it needs no slow derivation."""
    return AESSIV(hashlib.sha512(f"compose:{key}".encode()).digest())


def _bound(place: tuple[str, ...]) -> list[bytes]:
    """Return what ties a value to its place. Another service can neither use it, nor show that it has the same."""
    return [json.dumps(place).encode()]


@cache
def _opened(text: str, place: tuple[str, ...], keys: tuple[str, ...]) -> bytes:
    for key in filter(None, keys):
        try:
            return _cipher(key).decrypt(base64.b64decode(text.removeprefix(MARK)), _bound(place))
        except InvalidTag, ValueError:
            continue
    raise WrongKeyError(place)
