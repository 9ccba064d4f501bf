#!/usr/bin/python3 -I
"""Compare the certificates that the ports of this host present with those in its files.

The module `certificate` uses this to reload services that still present an old certificate. A timer also runs this file
as a program on every host. Then it writes metrics that show when the certificate on each port expires:

    served-certificates OUTPUT FOLDER ADDRESS NAME=PORT[,PORT...]...

A port is a number, or `postgres:NUMBER` for PostgreSQL's own way to start TLS.
"""

from __future__ import annotations

import contextlib
import os
import socket
import ssl
import struct
import sys
import time

from ..files import write

SECONDS = 3
DAY = 86400
POSTGRES_TLS = struct.pack("!II", 8, 80877103)
METRIC = "host_certificate_served_not_after_timestamp_seconds"


def presented(address: str, port: str, certificate: str, key: str) -> bytes:
    """Return the certificate that a port presents, in DER; empty if the port is closed or has no TLS.

    The client presents one of the host's certificates, since services log an error if a client has none.
    """
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    tls.load_cert_chain(certificate, key)
    protocol, _, number = port.rpartition(":")
    try:
        with socket.create_connection((address, int(number)), SECONDS) as plain:
            if protocol == "postgres":
                plain.sendall(POSTGRES_TLS)
                if plain.recv(1) != b"S":
                    return b""
            with tls.wrap_socket(plain) as secure:
                found = secure.getpeercert(binary_form=True) or b""
                # Services also log an error if a client closes the connection without ending TLS.
                with contextlib.suppress(OSError):
                    secure.unwrap()
                return found
    except OSError:
        return b""


def read(certificate: bytes) -> tuple[str, float]:
    """Return the service of a certificate, empty if this platform did not issue it, and when it expires."""
    # Imported here because loading it takes longer than everything else in this file.
    from cryptography import x509  # noqa: PLC0415
    from cryptography.x509.oid import NameOID  # noqa: PLC0415

    found = x509.load_der_x509_certificate(certificate)
    subject = {attribute.oid: str(attribute.value) for attribute in found.subject}
    ours = subject.get(NameOID.ORGANIZATION_NAME) == "Freehold"
    name = subject.get(NameOID.ORGANIZATIONAL_UNIT_NAME, "") if ours else ""
    return name, found.not_valid_after_utc.timestamp()


def served(folder: str, name: str, address: str, ports: list[str]) -> dict[str, tuple[float, bool]]:
    """Return, for each port with a certificate of this service, when it expires and whether it is the file's."""
    certificate, key = (os.path.join(folder, f"{name}.{kind}") for kind in ("crt", "key"))
    with open(certificate, encoding="ascii") as file:
        wanted = ssl.PEM_cert_to_DER_cert(file.read())
    answers = {port.rpartition(":")[2]: presented(address, port, certificate, key) for port in ports}
    known = {port: (*read(answer), answer == wanted) for port, answer in answers.items() if answer}
    return {port: (end, is_current) for port, (owner, end, is_current) in known.items() if owner == name}


def outdated(folder: str, name: str, address: str, ports: list[str]) -> str:
    """Return the ports that still present an older certificate; empty if all present the one in the file."""
    return ", ".join(port for port, (_, is_current) in served(folder, name, address, ports).items() if not is_current)


def main(output: str, folder: str, address: str, *services: str) -> int:
    """Write the metrics, and return 0.

    The ports are not checked while the output is newer than all certificates and less than a day old. If a port
    presents an old certificate, the output gets the modification time 0, so that the next run checks again.
    """
    ports = {name: ports.split(",") for name, _, ports in (service.partition("=") for service in services)}
    here = {name: os.path.join(folder, f"{name}.crt") for name in ports}
    changed = {name: os.stat(path).st_mtime for name, path in here.items() if os.path.exists(path)}
    last = os.stat(output).st_mtime if os.path.exists(output) else 0
    if last > max(*changed.values(), time.time() - DAY, 0):
        return 0
    started = time.time()
    found = {name: served(folder, name, address, ports[name]) for name in sorted(changed)}
    lines = [f"# HELP {METRIC} When the certificate on a port expires.", f"# TYPE {METRIC} gauge"]
    lines += [
        f'{METRIC}{{certificate="{name}",port="{port}"}} {end:.0f}'
        for name, answers in found.items()
        for port, (end, _) in answers.items()
    ]
    write(f"{output}.new", "\n".join([*lines, ""]))
    if not all(is_current for answers in found.values() for _, is_current in answers.values()):
        started = 0
    os.utime(f"{output}.new", (started, started))
    os.replace(f"{output}.new", output)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
