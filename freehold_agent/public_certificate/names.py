"""Try the challenge HTTP-01 as the authority would, without using up its limit of failed validations."""

from __future__ import annotations

import http.client
import secrets
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass

from .settings import Settings

SECONDS = 5


@dataclass(frozen=True)
class Doubt:
    """Why a name may not lead to the edge."""

    name: str
    reason: str
    is_certain: bool
    """False if nothing answered. Behind NAT, a host may be unable to reach its own public address."""


def doubts(settings: Settings) -> list[Doubt]:
    """Return a doubt for each name that does not lead to the edge. DNS-01 works wherever they lead."""
    if settings.dns_provider:
        return []
    with ThreadPoolExecutor(8) as pool:
        return [doubt for doubt in pool.map(lambda name: _doubt(name, settings.thumbprint), settings.names) if doubt]


def _doubt(name: str, thumbprint: str) -> Doubt | None:
    try:
        addresses = sorted({str(found[4][0]) for found in socket.getaddrinfo(name, 80, type=socket.SOCK_STREAM)})
    except (OSError, UnicodeError):
        return Doubt(name, f"{name} has no address", is_certain=True)
    answers = {address: _is_edge(address, name, thumbprint) for address in addresses}
    if others := [address for address, is_edge in answers.items() if is_edge is False]:
        return Doubt(name, f"{name} leads to {', '.join(others)}, which is not this edge", is_certain=True)
    # One answer is enough: with a DNS record for each host, that of a dead host stays.
    if not any(answers.values()):
        return Doubt(name, f"{name} leads to {', '.join(addresses)}, where port 80 does not answer", is_certain=False)
    return None


def _is_edge(address: str, name: str, thumbprint: str) -> bool | None:
    """Return whether the address answers a challenge for this account; None if it does not answer."""
    token = secrets.token_urlsafe(16)
    try:
        with closing(http.client.HTTPConnection(address, 80, timeout=SECONDS)) as connection:
            connection.request("GET", f"/.well-known/acme-challenge/{token}", headers={"Host": name})
            with connection.getresponse() as answer:
                return answer.status == 200 and answer.read(1024).strip() == f"{token}.{thumbprint}".encode()
    except (OSError, http.client.HTTPException):
        return None
