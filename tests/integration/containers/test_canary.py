"""The leader of a release tries an image on one host, with a real etcd, HAProxy, and the programs that hosts get.

A thread stands in for the app hosts `a` and `b`, a web server for their replicas, and a script for the journal.
"""

import json
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from ansible_collections.freehold.platform.plugins.modules import service_images

from freehold import paths
from freehold_agent.etcd import key_range
from freehold_agent.haproxy import Haproxy
from freehold_agent.processes import FailedError
from freehold_agent.releases.board import DUE, PRESENT, REPORTS, SWITCH, Board, Report
from freehold_agent.releases.canary import Canary
from freehold_agent.releases.edge import HOLD_SECONDS
from freehold_agent.waiting import wait_for
from freehold_agent.web import send
from tests.support import agent, ports
from tests.support.certificates import certify
from tests.unit.host_programs.test_etcd_client import Connection, connection

__all__ = ["connection"]
pytestmark = pytest.mark.slow("two minutes", "containers")

SERVICES, HOSTS = ("web", "worker", "migrate", "blog"), ("a", "b")
CONFIG = """
global
    stats socket {folder}/admin.sock level admin
    log stdout format raw local0
defaults
    mode http
    timeout client 5s
    timeout connect 5s
    timeout server 5s
frontend users
    bind 127.0.0.1:{port}
    log global
    log-format '%Ts.%ms {{"backend": "%b", "server": "%s", "response_ms": %Tr}}'
    default_backend web_2000_1
"""
BACKEND = """
backend {service}_2000_1
    http-send-name-header X-Host
{rules}
    server a 127.0.0.1:{replicas}
    server b 127.0.0.1:{replicas}
"""
JOURNAL = """#!/bin/sh\nawk -v since="${3#--since=@}" '$1 >= since { sub(/^[^ ]* /, ""); print }' "${0%/*}/log"\n"""


def debians_haproxy() -> Path:
    """Return a folder with Debian's HAProxy. Installed, it would start a service."""
    if not (folder := paths.cache_folder() / "tools/haproxy").exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as new:
            planned = subprocess.check_output(["apt-get", "--simulate", "install", "haproxy"], text=True)
            libraries = [line.split()[1] for line in planned.splitlines() if line.startswith("Inst lib")]
            subprocess.run(["apt-get", "download", "--quiet", "haproxy", *libraries], cwd=new, check=True)
            for package in Path(new).glob("*.deb"):
                subprocess.run(["dpkg-deb", "--extract", package, f"{new}/files"], check=True)
            Path(new, "files").rename(folder)
    return folder


@dataclass
class Hosts:
    """`running` has the image of `web` by host, and `answers` counts what users got from each image."""

    folder: Path
    board: Board
    running: dict[str, str] = field(default_factory=lambda: dict.fromkeys(HOSTS, "old"))
    steps: list[str] = field(default_factory=list)
    answers: Counter[str] = field(default_factory=Counter)
    ended: threading.Event = field(default_factory=threading.Event)

    def obey(self) -> None:
        self.board.write_all({PRESENT + host: "" for host in HOSTS})
        while not self.ended.wait(0.05):
            view = self.board.view()
            for name, host in ((name, host) for name in sorted(view.services()) for host in HOSTS):
                if not (order := view.order(name)):
                    self.running |= {host: self.board.image(name)} if name == "web" else {}
                    self.board.remove(f"{DUE}{name}/{host}", view)
                elif host in order.hosts and host not in view.reports(name, order):
                    self.steps.append(f"{order.step} {name} {host}")
                    self.running |= {host: order.image} if (name, order.step) == ("web", SWITCH) else {}
                    self.board.write_all({f"{REPORTS}{name}/{host}": Report(order.number)})

    def visit(self, port: int) -> None:
        with closing(HTTPConnection("127.0.0.1", port)) as line:
            while not self.ended.wait(0.03):
                with suppress(OSError):
                    self.answers[send(line, "GET", "/")[1]] += 1

    def lead(self, image: str, **more: object) -> subprocess.Popen[str]:
        wish = {"by": "ada", "stages": [{"worker": image}, {"migrate": image}, {"web": image}], "canary": True} | more
        (file := self.folder / "wish").write_text(json.dumps(wish), "utf-8")
        command = [sys.executable, "-I", str(agent.installed("releases.program")), "lead", f"{self.folder}/leader.json"]
        with file.open() as stdin:
            return subprocess.Popen(command, stdin=stdin, stdout=subprocess.PIPE, text=True)

    def release(self, image: str, **more: object) -> str:
        with self.lead(image, **more) as leader:
            return " ".join(json.loads(leader.communicate(timeout=120)[0].splitlines()[-1]).values())

    def configure(self, **changes: object) -> None:
        file = self.folder / "leader.json"
        file.write_text(json.dumps(json.loads(file.read_bytes()) | changes, default=str), "utf-8")

    def canary(self, service: str) -> Canary:
        return Canary(json.loads((self.folder / "leader.json").read_bytes()), [service], "a", lambda: None)

    def shares(self) -> set[str]:
        """Return the entries of HAProxy's map, and its servers without weight."""
        haproxy = Haproxy(f"{self.folder}/admin.sock")
        idle = {f"{row['pxname']}/{row['svname']}" for row in haproxy.statistics("-1 4 -1") if row["uweight"] == "0"}
        return idle | {line.partition(" ")[2] for line in haproxy.ask(f"show map {self.folder}/map").splitlines()}


@pytest.fixture
def hosts(tmp_path: Path, connection: Connection) -> Iterator[Hosts]:
    class Replica(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            image = found.running[self.headers["X-Host"]]
            time.sleep(0.15 * (image == "slow"))
            self.send_response_only(500 if image == "failing" else 200)
            self.send_header("Content-Length", str(len(image)))
            self.end_headers()
            self.wfile.write(image.encode())

    with ExitStack() as stack:
        found, (port,) = Hosts(tmp_path, stack.enter_context(closing(Board(connection)))), ports.free(1)
        found.board.call("/v3/kv/deleterange", key_range("/freehold/"))
        found.board.write_together(dict.fromkeys(SERVICES, "old"), {}, "ada", {})
        replicas = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Replica))
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        template = (paths.ROLES / "haproxy/templates/services.cfg.j2").read_text("utf-8")
        rules = "\n".join(line for line in template.splitlines() if "txn.canary" in line)
        config = CONFIG.format(folder=tmp_path, port=port)
        for name in ("web", "blog"):
            own = rules.replace("{{ backend.service }}", name).replace("{{ __haproxy_canaries }}", f"{tmp_path}/map")
            config += BACKEND.format(service=name, rules=own, replicas=replicas.server_port)
        # The edge also trusts a certificate of another role.
        trusted = (connection["certificate"], certify(tmp_path, "other"))
        edge = {"socket": f"{tmp_path}/admin.sock", "map": f"{tmp_path}/map", "percents": [20, 50], "seconds": 3}
        edge |= {"certificate": str(connection["certificate"]), "ca_file": f"{tmp_path}/ca"}
        files = {"haproxy.cfg": config, "map": "", "edge.json": json.dumps(edge), "leader.json": "{}"}
        for name, text in (files | {"ca": "".join(map(Path.read_text, trusted)), "journalctl": JOURNAL}).items():
            (tmp_path / name).write_text(text, "utf-8")
        (tmp_path / "journalctl").chmod(0o755)
        found.configure(record=connection, hosts=dict.fromkeys(SERVICES, HOSTS), trial_seconds=0, lock_seconds=30)
        found.configure(prepared=["migrate"], routed=["web", "blog"], singletons=[], keep_files=[])
        found.configure(edges={"edge1": f"127.0.0.1:{listener.getsockname()[1]}"})

        debian, log = debians_haproxy(), stack.enter_context((tmp_path / "log").open("wb"))
        libraries = ":".join(map(str, [debian / "usr/lib", *debian.glob("usr/lib/*-linux-gnu")]))
        env = {"PATH": f"{tmp_path}:/usr/bin:/bin", "LD_LIBRARY_PATH": libraries}
        # systemd passes the socket as descriptor 3.
        serve = ["sh", "-c", 'exec "$@" 3<&0', "sh", sys.executable, "-I", str(agent.installed("releases.edge"))]
        for command in ([f"{debian}/usr/sbin/haproxy", "-db", "-f", "haproxy.cfg"], [*serve, "serve", "edge.json"]):
            process = subprocess.Popen(command, stdin=listener.fileno(), stdout=log, cwd=tmp_path, env=env)
            stack.callback(stack.enter_context(process).kill)
        assert wait_for(lambda: not found.shares(), 60, despite=FailedError)
        threads = [threading.Thread(target=one) for one in (replicas.serve_forever, found.obey)]
        for thread in threads + [threading.Thread(target=found.visit, args=[port]) for _ in range(12)]:
            thread.start()
            stack.callback(thread.join)
        stack.callback(replicas.shutdown)
        stack.callback(found.ended.set)
        yield found


def test_a_good_image_runs_on_one_host_after_the_migrations_and_before_all_else(hosts: Hosts) -> None:
    assert hosts.release("new", stages=[{"worker": "new"}, {"migrate": "new"}, {"web": "new", "blog": ""}]) == (
        "done changed"
    )
    steps = [one for one in hosts.steps if not one.startswith("pull")]
    assert steps[:4] == ["prepare migrate a", "switch web a", "await web a", "switch worker a"]
    assert steps.count("prepare migrate a") == 1
    assert (hosts.board.image("web"), hosts.running, hosts.shares()) == ("new", {"a": "new", "b": "new"}, set())


@pytest.mark.parametrize(("image", "said"), [("failing", "requests failed, on the others 0"), ("slow", "took at most")])
def test_a_bad_image_goes_back_and_leaves_other_canaries_alone(hosts: Hosts, image: str, said: str) -> None:
    hosts.canary("blog").give(7)
    assert said in hosts.release(image, canary_percents=[50], canary_seconds=4)
    assert [one for one in hosts.steps if one.startswith("switch")] == ["switch web a"]
    assert (set(hosts.board.images().values()), set(hosts.running.values())) == ({"old"}, {"old"})
    assert hosts.shares() == {"blog a:7", "blog_2000_1/a"}
    # As the unit does when the program has ended.
    subprocess.run([sys.executable, agent.installed("releases.edge"), "end", hosts.folder / "edge.json"], check=True)
    assert hosts.shares() == set()


def test_a_leader_that_dies_leaves_no_share(hosts: Hosts) -> None:
    with hosts.lead("new", canary_seconds=600) as leader:
        try:
            assert wait_for(lambda: hosts.shares() == {"web a:20", "web_2000_1/a"}, 60)
            hosts.answers.clear()
            assert wait_for(lambda: hosts.answers.total() > 1000, 60)
            assert 0.13 < hosts.answers["new"] / hosts.answers.total() < 0.27
        finally:
            leader.kill()
    assert wait_for(lambda: not hosts.shares(), HOLD_SECONDS + 10)
    assert hosts.running == {"a": "old", "b": "old"}


def test_a_leader_goes_on_without_its_caller_and_playbooks_wait(hosts: Hosts, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(service_images, "RELEASE_SECONDS", 0)
    with hosts.lead("new") as leader:
        assert leader.stdout is not None
        leader.stdout.close()
        assert wait_for(lambda: "web a:20" in hosts.shares(), 60)
        service_images.await_releases(hosts.board, ["web"])  # type: ignore[arg-type]  # the collection's name for it
        assert hosts.shares() == set()
    assert (leader.returncode, hosts.board.image("web"), hosts.shares()) == (0, "new", set())


def test_a_canary_does_not_compare_an_image_with_itself(hosts: Hosts) -> None:
    assert hosts.release("old", stages=[{"web": "old", "worker": "new"}], canary_seconds=600) == "done changed"
    assert (hosts.board.image("worker"), hosts.shares()) == ("new", set())


def test_what_cannot_be_compared_changes_no_host(hosts: Hosts) -> None:
    assert "needs a service with `routes`" in hosts.release("new", stages=[{"worker": "new"}])
    assert "web runs on only one" in hosts.release("new", hosts=["a"])
    hosts.configure(singletons=["blog"])
    assert "blog runs on only one" in hosts.release("new", stages=[{"web": "new", "blog": "another"}])
    assert hosts.steps == []
    edges = json.loads((hosts.folder / "leader.json").read_bytes())["edges"]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        hosts.configure(edges=edges | {"edge2": f"127.0.0.1:{closed.getsockname()[1]}"})
        assert "edge2 does not answer" in hosts.release("new")
    assert not any(one.startswith("switch") for one in hosts.steps)
    assert hosts.shares() == set()


def test_an_edge_takes_only_shares_of_its_services_from_app_hosts(hosts: Hosts, connection: Connection) -> None:
    for service, percent, said in (("worker", 5, "not a host of worker"), ("web", 100, "shares from 1 to 99")):
        with pytest.raises(FailedError, match=said):
            hosts.canary(service).give(percent)
    for file, said in (("other.pem", "only an app host"), (certify(hosts.folder, "unknown").name, "does not answer")):
        hosts.configure(record=connection | dict.fromkeys(("certificate", "key"), hosts.folder / file))
        with pytest.raises(FailedError, match=said):
            hosts.canary("web").give(5)
    assert hosts.shares() == set()
