"""Derive the key with which all edge hosts sign the platform's zone (DNSSEC)."""

from __future__ import annotations

import hashlib
from base64 import b64encode
from typing import Any

# Number of points on the curve P-256. A private key is a number between 0 and this.
ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551


def zone_key(secret: str) -> str:
    """Return the private key in BIND's format. The parent zone knows it, so a secret must always give the same one."""
    number = int.from_bytes(hashlib.sha512(f"DNSSEC {secret}".encode()).digest()) % (ORDER - 1) + 1
    key = b64encode(number.to_bytes(32)).decode()
    return f"Private-key-format: v1.2\nAlgorithm: 13 (ECDSAP256SHA256)\nPrivateKey: {key}\n"


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"zone_key": zone_key}
