"""After a reload, connections stay in a process of the host proxy that checks no server. They must still end."""

import pytest

from tests.support.needs import WRITABLE_SECONDS
from tests.support.site import Site

pytestmark = pytest.mark.slow("half a minute", "hangs")


# Only this host stops hearing from the primary's PgBouncer, as if that had lost its power.
PROGRAM = """
import socket, struct, subprocess, time
RULES = "table inet silent {{ chain input {{ type filter hook input priority -50; %s; }}; }}"
idle, waiting = lines = [socket.create_connection(("127.0.0.1", 15432), {seconds}) for _ in range(2)]
for line in lines:
    line.sendall(struct.pack("!ii", 8, 80877103))  # asks for TLS
    assert line.recv(1) == b"S"
subprocess.run(["systemctl", "reload", "host-proxy"], check=True)
time.sleep(2)
subprocess.run(["nft", RULES % "ip saddr {primary} tcp sport 6432 drop"], check=True)
try:
    began = time.monotonic()
    waiting.sendall(bytes([22]))
    for line in lines:
        try:
            line.recv(1)
        except (ConnectionError, TimeoutError):
            pass
    print(time.monotonic() - began)
finally:
    subprocess.run(["nft", "delete table inet silent"], check=True)
"""


def test_connections_to_a_dead_primary_end_before_the_next_one_takes_writes(site: Site) -> None:
    primary = site.primary()
    host = next(one for one in site.groups["app"] if one != primary)
    program = PROGRAM.format(primary=site.addresses[primary], seconds=WRITABLE_SECONDS * 0.6)
    seconds = float(site.ask(host, "sudo python3 -", program))
    print(f"the connections ended after {seconds:.1f} s")
    assert seconds < WRITABLE_SECONDS * 0.6
