"""Run the proxies from the files in /given, and send them the requests that arrive on standard input.

This runs in a container that has only loopback. Varnish, the WAF, VictoriaLogs and Jaeger are real. replica.py plays
services, Keycloak, Grafana and oauth2-proxy.
"""

from __future__ import annotations

import http.client
import json
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from typing import Any

import ordinary  # type: ignore[import-not-found]  # it is next to this file
from replica import Replica, Server  # type: ignore[import-not-found]  # it is next to this file

GIVEN, PKI, SOCKETS = Path("/given"), Path("/etc/freehold/pki"), Path("/var/lib/haproxy")
FOLDERS = (
    *("/run/haproxy", "/run/host-proxy", "/etc/haproxy/problems", "/usr/local/lib/freehold"),
    *(SOCKETS / "dev", SOCKETS / "cache", SOCKETS / "waf", "/run/waf", "/var/cache/waf"),
)
TLS_PORTS = (443, 7443)
LOG: list[str] = []


def keep_log(receiver: socket.socket) -> None:
    """Keep the lines of the edge's log."""
    while True:
        LOG.append(receiver.recv(65536).decode())


def create_certificates(names: list[str]) -> None:
    """Create a CA, and a certificate with these names for each kind of proxy."""
    new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-quiet"]
    authority = ["-subj", "/CN=ca", "-addext", "keyUsage=keyCertSign", "-keyout", "ca.key", "-out", "ca.crt"]
    subprocess.run([*new, *authority], check=True, cwd=PKI)
    signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "subjectAltName=DNS:" + ",DNS:".join(names)]
    signed += ["-addext", "basicConstraints=CA:false"]
    for unit in ("haproxy", "host_proxy"):
        made = subprocess.check_output([*new, *signed, "-subj", f"/OU={unit}", "-keyout", "-"], cwd=PKI)
        (PKI / f"{unit}.pem").write_bytes(made)


def start() -> None:
    """Start all programs. They end with the container."""
    plan = json.loads((GIVEN / "plan.json").read_text(encoding="utf-8"))
    for folder in (PKI, *FOLDERS):
        Path(folder).mkdir(parents=True, exist_ok=True)
    for file in plan["empty_files"]:
        Path(file).touch()
    Path("/usr/local/lib/freehold/hold.lua").symlink_to(GIVEN / "hold.lua")
    Path("/etc/haproxy/overload.lua").symlink_to(GIVEN / "overload.lua")
    create_certificates(plan["names"])
    receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    receiver.bind(str(SOCKETS / "dev/log"))
    (SOCKETS / "dev/log").chmod(0o666)
    threading.Thread(target=keep_log, args=[receiver], daemon=True).start()
    for name, host, address, port in plan["echoes"]:
        server = Server((address, port), type(name, (Replica,), {"name": name, "host": host}))
        threading.Thread(target=server.serve_forever, daemon=True).start()
    for kind, address, port in plan["others"]:
        ordinary.SERVERS[kind](address, port)
    if (GIVEN / "nginx.conf").exists():
        Path("/etc/freehold/waf").symlink_to(GIVEN)
        subprocess.run(["nginx", "-c", GIVEN / "nginx.conf", "-g", "user www-data;"], check=True, stdout=sys.stderr)
    if plan["varnish"]:
        subprocess.Popen(plan["varnish"], stdout=sys.stderr)
    for name, options in plan["stores"].items():
        program = Path(shutil.copy(f"/opt/{name}", "/usr/local/bin"))
        program.chmod(0o755)
        subprocess.Popen([program, *options], stdout=sys.stderr)
    for name in plan["proxies"]:
        subprocess.run(["haproxy", "-D", "-f", str(GIVEN / name)], check=True, stdout=sys.stderr)


@cache
def context() -> ssl.SSLContext:
    """Return the settings of TLS for the edge."""
    made = ssl.create_default_context(cafile=PKI / "ca.crt")
    made.check_hostname = False
    return made


def send(request: dict[str, Any]) -> dict[str, Any]:
    """Return the answer to a request, whose path is sent as it is. Status 0 means that there was none."""
    address, port, source = request["address"], request["port"], (request["source"], 0)
    connection = http.client.HTTPConnection(address, port, timeout=20, source_address=source)
    if port in TLS_PORTS:
        connection = http.client.HTTPSConnection(address, port, timeout=20, source_address=source, context=context())
    try:
        connection.request(request["method"], request["path"], request["body"] or None, request["headers"])
        answer = connection.getresponse()
        headers = {name.lower(): value for name, value in answer.getheaders()}
        return {"status": answer.status, "text": answer.read().decode(), "headers": headers}
    except (OSError, http.client.HTTPException) as error:
        return {"status": 0, "text": str(error), "headers": {}}
    finally:
        connection.close()


def send_all(requests: list[dict[str, Any]], pause: float) -> list[dict[str, Any]]:
    """Return the answers to requests that start one after the other, whether or not earlier ones are answered."""
    with ThreadPoolExecutor(len(requests)) as pool:
        began, sent = time.monotonic(), []
        for number, request in enumerate(requests):
            time.sleep(max(0, began + number * pause - time.monotonic()))
            sent.append(pool.submit(send, request))
    return [one.result() for one in sent]


def tell(path: str, command: str) -> str:
    """Return what the runtime socket of a proxy answers."""
    with socket.socket(socket.AF_UNIX) as line:
        line.connect(path)
        line.sendall(f"{command}\n".encode())
        return b"".join(iter(lambda: line.recv(65536), b"")).decode()


def add_addresses(addresses: list[str]) -> None:
    """Add addresses to loopback."""
    for address in addresses:
        subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)


if __name__ == "__main__":
    start()
    commands: dict[str, Any] = {"send_all": send_all, "tell": tell, "log": LOG.copy, "at_once": ordinary.at_once}
    commands["add_addresses"] = add_addresses
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        print(json.dumps(commands[name](*arguments)), flush=True)
