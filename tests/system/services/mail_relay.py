"""A mail relay on this machine that wants TLS and a login."""

from __future__ import annotations

import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult, Envelope

USER, PASSWORD = "shop@example.com", "p@ss: /#%é $HOME\"'"


class Mails(list[Envelope]):
    """The mails that the relay has accepted, and its port."""

    port = 0

    async def handle_DATA(self, _server: object, _session: object, envelope: Envelope) -> str:  # noqa: N802
        self.append(envelope)
        return "250 OK"


@contextmanager
def running(address: str, certificate: Path, password: str = PASSWORD, *, starttls: bool = True) -> Iterator[Mails]:
    """Run the relay on a free port. The file has its certificate and key. Without STARTTLS, TLS starts at once."""
    found, login = Mails(), (USER.encode(), password.encode())
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate)
    with socket.create_server((address, 0)) as free:
        found.port = free.getsockname()[1]
    relay = Controller(
        found,
        address,
        found.port,
        ssl_context=None if starttls else context,
        tls_context=context if starttls else None,
        require_starttls=starttls,
        auth_require_tls=starttls,
        auth_required=True,
        authenticator=lambda *asked: AuthResult(success=tuple(asked[-1]) == login, handled=False),
    )
    relay.start()
    try:
        yield found
    finally:
        relay.stop()
