"""Pebble as the authority, PowerDNS as the name server, and edge hosts with HAProxy, each on a loopback address."""

from __future__ import annotations

import json
import os
import runpy
import shutil
import signal
import socket
import sqlite3
import ssl
import subprocess
import time
import urllib.request
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path

from tests import ROOT

PROGRAM = "/usr/local/lib/freehold/public-certificate"
ZONE, NAME, API_KEY, PORT = "example.com", "shop.example.com", "key", 8408
HOSTS = {f"edge{number}": f"127.0.1.{number}" for number in (1, 2, 3)}
# Another site, which redirects all requests; and an address where nothing listens.
ELSEWHERE, NOWHERE = "127.0.2.1", "127.0.2.2"
CHECK_SECONDS = 1
ACCOUNT = runpy.run_path(str(ROOT / "ansible/plugins/filter/acme.py"))["acme_account"]("secret")
TRUSTED = Path("/etc/ssl/certs/ca-certificates.crt")
NEW_KEY = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-noenc")
DEFAULTS = "defaults\n mode http\n timeout client 10m\n timeout server 1s\n timeout connect 1s\n"
EDGE = """
global
    stats socket {folder}/admin.sock level admin
{defaults}
frontend plain
    bind {address}:80
    http-request return status 200 content-type text/plain lf-string "%[path,field(4,/)].{thumbprint}"
frontend users
    bind 127.0.0.1:{port} ssl crt {internal} crt {folder}/served
    http-request return status 200
"""


def run(*command: object) -> str:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def wait_until(condition: Callable[[], object], seconds: float = 600) -> None:
    until = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < until, f"not within {seconds} s"
        time.sleep(0.2)


def listens(address: str, port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address, port)) == 0


def end(process: subprocess.Popen[bytes]) -> None:
    """Kill a process and all that it has started, as systemd does. A remaining order would reach the next authority."""
    if process.returncode is None:
        process.kill()
        for pid in (int(one.name) for one in Path("/proc").glob("[0-9]*")):
            with suppress(ProcessLookupError):
                if os.getsid(pid) == process.pid:
                    os.killpg(os.getpgid(pid), signal.SIGKILL)
        process.wait()


class World:
    """The name server, the internal CA, and all processes of one test."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.processes: list[subprocess.Popen[bytes]] = []
        self.authorities = 0
        run(*NEW_KEY, "-keyout", folder / "ca.key", "-out", folder / "ca.crt", "-subj", "/CN=internal")
        with closing(sqlite3.connect(folder / "zones")) as zones:
            zones.executescript(Path("/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql").read_text())
        (folder / "pdns.conf").write_text(
            f"launch=gsqlite3\ngsqlite3-database={folder}/zones\nlocal-address=127.0.0.1\nsocket-dir=/run\n"
            f"security-poll-suffix=\napi=yes\napi-key={API_KEY}\nwebserver-port=8055\n"
            "cache-ttl=0\nquery-cache-ttl=0\nnegquery-cache-ttl=0\n"
        )
        self.dns("create-zone", ZONE, f"ns.{ZONE}")
        Path("/etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.start("names", "pdns_server", f"--config-dir={folder}")
        (folder / "other.cfg").write_text(
            f"{DEFAULTS}frontend other\n bind {ELSEWHERE}:80\n http-request redirect scheme https\n"
        )
        self.start("other", "haproxy", "-f", folder / "other.cfg")
        TRUSTED.write_text((folder / "ca.crt").read_text())
        wait_until(lambda: listens("127.0.0.1", 8055) and listens(ELSEWHERE, 80))

    def start(self, log: str, *command: object, **environment: str) -> subprocess.Popen[bytes]:
        with (self.folder / f"{log}.log").open("ab") as file:
            words, env = list(map(str, command)), os.environ | environment
            self.processes.append(subprocess.Popen(words, stdout=file, stderr=file, env=env, start_new_session=True))
        return self.processes[-1]

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def close(self) -> None:
        for process in self.processes:
            end(process)
        for file in sorted(self.folder.glob("edge?.log")):
            print(f"--- {file.name}\n{file.read_text()}")

    def dns(self, *words: str) -> str:
        return run("pdnsutil", f"--config-dir={self.folder}", *words)

    def point(self, *addresses: str) -> None:
        """Let all names of the zone lead to these addresses."""
        self.dns("replace-rrset", ZONE, "*", "A", *addresses)

    def internal(self, host: str, service: str) -> Path:
        """Return a file with a key and a certificate as the internal CA issues them."""
        file, key = self.folder / f"{host}-{service}.pem", self.folder / "new.key"
        issuer = ("-CA", self.folder / "ca.crt", "-CAkey", self.folder / "ca.key")
        names = ("-addext", f"subjectAltName=DNS:{host}.internal,IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE")
        text = run(*NEW_KEY, "-keyout", key, *issuer, "-subj", f"/O=Freehold/OU={service}/CN={host}", *names)
        file.write_text(text + key.read_text())
        return file


class Authority:
    """A Pebble. Its log shows each order."""

    def __init__(self, world: World, *, valid_seconds: int = 90 * 86400, trusted: bool = True) -> None:
        world.authorities += 1
        port = 14000 + 2 * world.authorities
        self.world, self.name, self.directory = world, f"pebble{port}", f"https://127.0.0.1:{port}/dir"
        pem, config = str(world.internal(self.name, "pebble")), world.folder / f"{self.name}.json"
        settings = {"listenAddress": f"127.0.0.1:{port}", "managementListenAddress": f"127.0.0.1:{port + 1}"}
        numbers = {"httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": valid_seconds}
        config.write_text(json.dumps({"pebble": {**settings, **numbers, "certificate": pem, "privateKey": pem}}))
        steady = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"}
        world.start(self.name, "pebble", "-config", config, "-dnsserver", "127.0.0.1:53", **steady)
        wait_until(lambda: listens("127.0.0.1", port) and listens("127.0.0.1", port + 1))
        if trusted:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(TRUSTED)
            with urllib.request.urlopen(f"https://127.0.0.1:{port + 1}/roots/0", context=context) as root:
                TRUSTED.write_bytes(TRUSTED.read_bytes() + root.read())

    @property
    def orders(self) -> int:
        return self.world.log(self.name).count("Added order ")

    @property
    def issued(self) -> int:
        return self.world.log(self.name).count("Issued certificate ")


class Edge:
    """An edge host with HAProxy. Its agent runs after `start`."""

    def __init__(self, world: World, name: str) -> None:
        self.world, self.name, self.address = world, name, HOSTS[name]
        self.folder, self.port = world.folder / name, 44300 + int(name[-1])
        self.settings = self.folder / "settings.json"
        self.agent: subprocess.Popen[bytes] | None = None
        shutil.rmtree(self.folder, ignore_errors=True)
        for folder in ("served", "dns"):
            (self.folder / folder).mkdir(parents=True)
        shutil.copy(ROOT / "roles/haproxy/files/dns_hetznercloud.sh", self.folder / "dns")
        (self.folder / "account.pem").write_text(ACCOUNT["key"])
        self.internal = world.internal(name, "haproxy")
        config = EDGE.format(defaults=DEFAULTS, thumbprint=ACCOUNT["thumbprint"], **vars(self))
        (self.folder / "haproxy.cfg").write_text(config)
        self.boot()

    def boot(self) -> None:
        self.haproxy = self.world.start(f"{self.name}-haproxy", "haproxy", "-f", self.folder / "haproxy.cfg")
        wait_until(lambda: listens("127.0.0.1", self.port))

    def configure(self, authority: Authority, **changes: object) -> None:
        settings = {
            "directory": authority.directory,
            "names": [NAME],
            "thumbprint": ACCOUNT["thumbprint"],
            "dns_provider": "",
            "dns_seconds": 1,
            "folder": str(self.folder),
            "admin_socket": f"{self.folder}/admin.sock",
            "https_port": self.port,
            "address": self.address,
            "port": PORT,
            "peers": {f"{name}.internal": address for name, address in HOSTS.items() if name != self.name},
            "internal_certificate": str(self.internal),
            "internal_authority": str(self.world.folder / "ca.crt"),
            "check_seconds": CHECK_SECONDS,
            "retry_seconds": [1],
            "unchecked_seconds": 86400,
        }
        self.settings.write_text(json.dumps(settings | changes))

    def start(self, authority: Authority, environment: dict[str, str] | None = None, **changes: object) -> None:
        """Start or restart the agent with these settings, as a converge does."""
        self.stop_agent()
        self.configure(authority, **changes)
        self.agent = self.world.start(self.name, PROGRAM, self.settings, "keep", **environment or {})

    def stop_agent(self) -> None:
        if self.agent:
            end(self.agent)

    def die(self) -> None:
        self.stop_agent()
        self.haproxy.kill()
        self.haproxy.wait()

    def presents(self, name: str = NAME) -> bytes:
        """Return the public certificate that clients get; empty if they get the internal one."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with context.wrap_socket(socket.create_connection(("127.0.0.1", self.port)), server_hostname=name) as secure:
            found = secure.getpeercert(binary_form=True) or b""
        return found if ZONE.encode() in found else b""

    def refused(self) -> dict[str, str]:
        return dict(json.loads(run(PROGRAM, self.settings, "check")))

    def metrics(self) -> dict[str, float]:
        run(PROGRAM, self.settings, "metrics", self.folder / "metrics.prom")
        lines = (self.folder / "metrics.prom").read_text().splitlines()
        return {line.split()[0]: float(line.split()[1]) for line in lines if not line.startswith("#")}


def shared(edges: list[Edge], *, other_than: bytes = b"", name: str = NAME) -> bytes:
    """Wait until all these hosts present the same new certificate, and return it."""
    found: set[bytes] = set()

    def agree() -> bool:
        found.clear()
        found.update(edge.presents(name) for edge in edges)
        return len(found) == 1 and found.isdisjoint({b"", other_than})

    wait_until(agree)
    return found.pop()
