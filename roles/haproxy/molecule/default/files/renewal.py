"""Wait for the first public certificate, and renew it while a client is connected.

Arguments: the address of HAProxy, and the names in the certificate.
"""

from __future__ import annotations

import http.client
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

# The other edge host may first try for 100 s to reach its authority.
SECONDS = 300
ADDRESS, *NAMES = sys.argv[1:]


def root() -> str:
    """Return the authority's root certificate, which is new each time that it starts."""
    with urllib.request.urlopen("https://localhost:15000/roots/0") as answer:
        return str(answer.read(), "ascii")


def connect(name: str) -> tuple[http.client.HTTPConnection, str]:
    """Return a connection that trusts only the authority, and the serial number of the certificate."""
    secure = ssl.create_default_context(cadata=root())
    connection = http.client.HTTPConnection(ADDRESS)
    connection.sock = secure.wrap_socket(socket.create_connection((ADDRESS, 443), 10), server_hostname=name)
    return connection, str((connection.sock.getpeercert() or {})["serialNumber"])


def ask(connection: http.client.HTTPConnection) -> None:
    """Send a request on an open connection, which must stay open."""
    connection.request("GET", "/v2/", headers={"Host": NAMES[0]})
    answer = connection.getresponse()
    answer.read()
    assert answer.status == 404, answer.status
    assert not answer.will_close, "HAProxy closes the connection"


def first() -> tuple[http.client.HTTPConnection, str]:
    """Wait for the certificate, which HAProxy gets some seconds after it was configured."""
    until = time.monotonic() + SECONDS
    while True:
        try:
            return connect(NAMES[0])
        except (OSError, ssl.SSLError):
            if time.monotonic() > until:
                raise
            time.sleep(0.5)


connection, old = first()
ask(connection)
Path("/var/lib/public-certificate/renew").touch()
subprocess.run(["systemctl", "restart", "public-certificate"], check=True)
until = time.monotonic() + SECONDS
while connect(NAMES[0])[1] == old and time.monotonic() < until:
    ask(connection)
    time.sleep(0.5)
for name in NAMES:
    _, new = connect(name)
    assert new != old, "HAProxy presents the old certificate"
ask(connection)
ask(connection)
subprocess.run(["systemctl", "reload", "haproxy"], check=True)
assert connect(NAMES[0])[1] == new, "after a reload, HAProxy presents another certificate"
