"""Receive notifications of Alertmanager by HTTP and SMTP. GET returns all of them as JSON.

Arguments: HTTP port, SMTP port, certificate, key, and the user name and password that mails require.
Mails are also accepted at port 465, where TLS starts at once.
"""

from __future__ import annotations

import base64
import email
import email.policy
import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from smtplib import SMTP_SSL_PORT
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Thread
from typing import Any

CAME: list[dict[str, Any]] = []


class Posts(BaseHTTPRequestHandler):
    """Receive webhooks and chat messages; the path tells which is which."""

    def do_POST(self) -> None:
        """Store the request, and answer as a chat does."""
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        CAME.append({"to": self.path.strip("/"), "body": body})
        self._answer(b"ok", "text/plain")

    def do_GET(self) -> None:
        """Return all notifications."""
        self._answer(json.dumps(CAME).encode(), "application/json")

    def _answer(self, body: bytes, kind: str) -> None:
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Mails(StreamRequestHandler):
    """Speak the part of SMTP (RFC 5321) that a client with STARTTLS (RFC 3207) and AUTH PLAIN (RFC 4954) needs."""

    context: ssl.SSLContext
    login: tuple[str, str]

    def handle(self) -> None:
        """Answer each command. Mails are accepted only over TLS and after a login."""
        secure, known = self.connection.getsockname()[1] == SMTP_SSL_PORT, False
        if secure:
            self._start_tls()
        self._say("220 localhost ESMTP")
        while line := self.rfile.readline().decode().strip():
            verb, _, rest = line.partition(" ")
            match verb.upper():
                case "EHLO":
                    self._say("250-localhost", "250 AUTH PLAIN" if secure else "250 STARTTLS")
                case "STARTTLS":
                    self._say("220 go ahead")
                    self._start_tls()
                    secure = True
                case "AUTH":
                    given = base64.b64decode(rest.partition(" ")[2]).decode().split("\0")[1:]
                    known = secure and tuple(given) == self.login
                    self._say("235 welcome" if known else "535 no")
                case "MAIL" | "RCPT" if known:
                    self._say("250 ok")
                case "DATA" if known:
                    self._say("354 go on")
                    self._take()
                    self._say("250 taken")
                case "QUIT":
                    self._say("221 bye")
                    return
                case _:
                    self._say("530 not before STARTTLS and AUTH")

    def _start_tls(self) -> None:
        self.connection = self.context.wrap_socket(self.connection, server_side=True)
        self.rfile = self.connection.makefile("rb")

    def _say(self, *lines: str) -> None:
        self.connection.sendall("".join(f"{line}\r\n" for line in lines).encode())

    def _take(self) -> None:
        data = b"".join(iter(self.rfile.readline, b".\r\n"))
        mail = email.message_from_bytes(data, policy=email.policy.default)
        text = mail.get_body(("plain",))
        CAME.append(
            {
                "to": mail["To"],
                "from": mail["From"],
                "subject": mail["Subject"],
                "kinds": [part.get_content_type() for part in mail.walk() if not part.is_multipart()],
                "text": "\n".join(text.get_content().splitlines()) if text else "",
            }
        )


def main(http: str, smtp: str, certificate: str, key: str, *login: str) -> None:
    """Serve both until the end."""
    user, password = login
    Mails.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    Mails.context.load_cert_chain(certificate, key)
    Mails.login = (user, password)
    for port in (int(smtp), SMTP_SSL_PORT):
        Thread(target=ThreadingTCPServer(("127.0.0.1", port), Mails).serve_forever, daemon=True).start()
    ThreadingHTTPServer(("127.0.0.1", int(http)), Posts).serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
