"""The configuration from which OpenBao creates keys and tokens at each start.

See docs/decisions/0041-rotation-in-three-steps.md.
"""

import base64
import hashlib
import hmac
import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from freehold.model.passwords import Rotation, needs_password, valid_passwords

# Two engines with the same keys. The host proxy sends requests to decrypt to the second, which gets new versions first.
WRITING, READING = "transit", "reading"
# Tokens end when the configuration lacks them, not by time.
LIFETIME = f"{100 * 365 * 24}h"
MAX_BYTES, MAX_STRINGS = 1 << 20, 10000
SELF = {"auth/token/lookup-self": "read"}

Request = tuple[str, dict[str, Any]]


def _derived(secret: str, purpose: str) -> str:
    """Return 32 bytes in Base64. Stored data depends on this: see docs/reference/formats.md."""
    return base64.b64encode(hmac.digest(secret.encode(), purpose.encode(), "sha256")).decode()


def _backup(name: str, secrets: Sequence[str]) -> str:
    """Return a key for AES-256-GCM with a version for each secret, in the format of OpenBao's backups."""
    versions = [{"key": _derived(one, f"key:{name}"), "hmac_key": _derived(one, f"hmac:{name}")} for one in secrets]
    policy = {
        "name": name,
        "type": 0,
        "keys": dict(enumerate(versions, 1)),
        "min_decryption_version": 1,
        "latest_version": len(versions),
        "archive_version": len(versions),
    }
    content = {"policy": policy, "archived_keys": {"keys": [{}, *versions]}}
    return base64.b64encode(json.dumps(content).encode()).decode()


def _access(policy: str, rights: dict[str, str], tokens: Iterable[str], **meta: str) -> Iterator[Request]:
    rules = {"path": {path: {"capabilities": [right]} for path, right in rights.items()}}
    yield f"sys/policies/acl/{policy}", {"policy": json.dumps(rules)}
    for token in tokens:
        yield "auth/token/create-orphan", {"id": token, "policies": [policy], "no_default_policy": True, "meta": meta}


def _requests(names: Iterable[str], secrets: Sequence[str], needs_secret: str, rotation: Rotation) -> Iterator[Request]:
    is_announced = rotation.get("step") == "accept" and "openbao_secret" in rotation["secrets"]
    engines = {WRITING: secrets[:-1] if is_announced else secrets, READING: secrets}
    yield from ((f"sys/mounts/{engine}", {"type": "transit"}) for engine in engines)
    for name in sorted(names):
        yield from ((f"{engine}/restore/{name}", {"backup": _backup(name, its)}) for engine, its in engines.items())
        uses = [f"{WRITING}/{use}" for use in ("encrypt", "rewrap", "datakey/plaintext", "datakey/wrapped")]
        rights = {f"{use}/{name}": "update" for use in (*uses, f"{READING}/decrypt")}
        tokens = sorted(needs_password(one, "encryption", name) for one in valid_passwords(needs_secret, rotation))
        yield from _access(f"key-{name}", rights | {f"{WRITING}/keys/{name}": "read"} | SELF, tokens)


def openbao_settings(
    names: Iterable[str], secrets: Sequence[str], needs_secret: str, rotation: Rotation, port: int
) -> dict[str, str]:
    """Return the `text` of the configuration for these keys, and the `digest` that a server with it reports."""
    requests = list(_requests(names, list(secrets), needs_secret, rotation))
    digest = hashlib.sha256(json.dumps(requests).encode()).hexdigest()
    # Health checks use this token. It comes last, and can only read itself.
    requests += _access("ready", SELF, ["ready"], digest=digest)
    steps = [
        {f"step-{number}": {"operation": "update", "path": path, "data": data}}
        for number, (path, data) in enumerate(requests)
    ]
    limits = {"max_request_size": MAX_BYTES, "max_request_json_strings": MAX_STRINGS}
    settings = {
        "storage": {"inmem": {}},
        "seal": {"static": {"current_key_id": "memory", "current_key": _derived(secrets[-1], "seal")}},
        "listener": [{"tcp": {"address": f"127.0.0.1:{port}", "tls_disable": True, **limits}}],
        "api_addr": f"http://127.0.0.1:{port}",
        "disable_clustering": True,
        "log_level": "warn",
        "default_lease_ttl": LIFETIME,
        "max_lease_ttl": LIFETIME,
        "initialize": [{"keys": {"request": steps}}],
    }
    return {"text": json.dumps(settings, indent=1) + "\n", "digest": digest}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"openbao_settings": openbao_settings}
