"""Connections from this machine to a port that only the hosts reach, through SSH."""

import shlex
import socket
import socketserver
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from freehold.connect import ssh
from freehold.errors import NoAnswerError

# The hosts' SSH servers forward connections only to other SSH servers. So this program on the host carries them.
RELAY = """
import os, socket, sys, threading
line = socket.create_connection((sys.argv[1], int(sys.argv[2])), 10)
line.settimeout(None)
def send():
    while data := os.read(0, 1 << 16):
        line.sendall(data)
    line.shutdown(socket.SHUT_WR)
threading.Thread(target=send, daemon=True).start()
while data := line.recv(1 << 16):
    sys.stdout.buffer.write(data)
    sys.stdout.buffer.flush()
"""
# The shared login ends by itself after this time without a connection, in case this process is killed.
LINGER_SECONDS = 600
MAX_HEADER_BYTES = 8192


def _accept_connect(client: socket.socket) -> bool:
    """Read the request CONNECT of a client that takes this for a proxy, and return whether it was one."""
    header = b""
    # Byte by byte, because ssh reads all that follows.
    while not header.endswith(b"\r\n\r\n") and len(header) < MAX_HEADER_BYTES and (byte := client.recv(1)):
        header += byte
    is_connect = header.startswith(b"CONNECT ")
    client.sendall(b"HTTP/1.1 200 OK\r\n\r\n" if is_connect else b"HTTP/1.1 405 Method Not Allowed\r\n\r\n")
    return is_connect


@contextmanager
def to(log_in: Sequence[str], address: str, port: int, *, as_proxy: bool = False) -> Iterator[str]:
    """Yield ADDRESS:PORT on loopback. A host passes each connection to it on to an address and port.

    `log_in` is the command that logs in to that host. With `as_proxy`, clients use it as a proxy for HTTPS, and so
    keep the name in their URL. The proxy has this one target, whatever they ask for.

    Raises:
        NoAnswerError: the login fails.
    """
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile() as errors:
        # One login for all connections.
        control = ("ControlMaster=auto", f'ControlPath="{Path(folder, "ssh")}"', f"ControlPersist={LINGER_SECONDS}")
        shared = ssh.with_options(
            log_in, forced=("BatchMode=yes", *control), defaults=("ConnectTimeout=20", "ServerAliveInterval=15")
        )
        *program, host = shared
        if subprocess.call(ssh.command(shared, "true", "-T", "-n"), stdout=errors, stderr=errors):
            errors.seek(0)
            raise NoAnswerError(f"The SSH login to {host} failed: {errors.read().decode(errors='replace').strip()}")
        relay = ssh.command(shared, shlex.join(["python3", "-I", "-c", RELAY, address, str(port)]), "-T")

        class Connection(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                if not as_proxy or _accept_connect(self.request):
                    subprocess.call(relay, stdin=self.request, stdout=self.request, stderr=errors)

        class Server(socketserver.ThreadingTCPServer):
            request_queue_size = 64

        with Server(("127.0.0.1", 0), Connection) as server:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            try:
                yield f"127.0.0.1:{server.server_address[1]}"
            finally:
                server.shutdown()
                subprocess.call([*program, "-O", "exit", host], stderr=errors)
