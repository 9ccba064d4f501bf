"""The agent's client of etcd and what is built on it, with a real cluster of two members on loopback."""

import json
import os
import re
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import pytest

from freehold import paths, prerequisites
from freehold.model.services import NUMBERS
from freehold.terminal.progress import Phase
from freehold_agent.etcd import Etcd, RefusedError, UnreachableError, key_range
from freehold_agent.jobs.record import Runs
from freehold_agent.services.record import PREFIX, ChangedMeanwhileError, Record
from freehold_agent.waiting import wait_for
from tests.support import agent
from tests.support.certificates import certify

Connection = dict[str, Any]
PASSWORD = "made-up"  # noqa: S105


def free_endpoints(count: int) -> list[str]:
    """Return addresses with ports on which nothing listens."""
    with ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{server.getsockname()[1]}" for server in servers]


@pytest.fixture(scope="module")
def connection(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Connection]:
    """Run the cluster, and return how its user root reaches it."""
    folder = tmp_path_factory.mktemp("etcd")
    program = prerequisites.unpack("etcd", Phase("etcd"), folder / "unpack.log")
    pem = certify(folder, "etcd", role="service")
    (authority := folder / "ca.crt").write_bytes(pem.read_bytes().partition(b"END PRIVATE KEY-----\n")[2])
    ports = free_endpoints(4)
    members = {"a": ports[:2], "b": ports[2:]}
    cluster = ",".join(f"{name}=http://{peer}" for name, (_, peer) in members.items())
    found: Connection = {"ca_file": pem, "certificate": pem, "key": pem, "user": "root", "password": PASSWORD}
    found["endpoints"] = ports[::2]
    settings = (paths.ROLES / "etcd/templates/etcd.env.j2").read_text(encoding="utf-8")
    limits = dict(re.findall(r"(?m)^(ETCD_MAX_\w+)=(\d+)$", settings))
    with ExitStack() as stack:
        for name, (client, peer) in members.items():
            options = {"name": name, "data-dir": folder / name, "initial-cluster": cluster, "bcrypt-cost": 4}
            options |= {"cert-file": pem, "key-file": pem, "trusted-ca-file": authority}
            options |= dict.fromkeys(("listen-client-urls", "advertise-client-urls"), f"https://{client}")
            options |= dict.fromkeys(("listen-peer-urls", "initial-advertise-peer-urls"), f"http://{peer}")
            log = stack.enter_context((folder / f"{name}.log").open("wb"))
            command = [str(program), *(f"--{key}={value}" for key, value in options.items())]
            stack.callback(stack.enter_context(subprocess.Popen(command, stderr=log, env=limits)).kill)
        etcd, first = Etcd(found, 30), ports[0]
        assert wait_for(lambda: all(map(etcd.is_healthy, found["endpoints"])), 60)
        assert not etcd.log_in(first, "root", PASSWORD)
        etcd.post(first, "/v3/auth/user/add", {"name": "root", "password": PASSWORD})
        etcd.post(first, "/v3/auth/role/add", {"name": "root"})
        etcd.post(first, "/v3/auth/user/grant", {"user": "root", "role": "root"})
        etcd.post(first, "/v3/auth/enable")
        assert wait_for(lambda: etcd.log_in(ports[2], "root", PASSWORD), 60)
        yield found


@pytest.fixture
def record(connection: Connection) -> Iterator[Record]:
    """Return a client that also knows a member that is down."""
    with closing(Record(connection | {"endpoints": [*free_endpoints(1), *connection["endpoints"]]}, 30)) as client:
        yield client


def test_a_value_is_only_written_over_the_revision_that_was_read(record: Record) -> None:
    assert record.get("/a/key") == ("", "0")
    assert record.put({"/a/key": "grün", "/a/empty": "", "/a0": "outside"}, {"/a/key": "0"})
    assert not record.put({"/a/key": "late"}, {"/a/key": "0"})
    assert record.below("/a/") == {"/a/key": "grün", "/a/empty": ""}
    assert record.put({"/a/key": "next"}, {"/a/key": record.get("/a/key")[1]})


def test_errors_have_the_reason_of_each_member(connection: Connection) -> None:
    (down,), up = free_endpoints(1), connection["endpoints"][0]
    etcd = Etcd(connection | {"endpoints": [down, up], "password": "wrong"})
    with pytest.raises(UnreachableError) as raised:
        etcd.get("/key")
    assert f"{up}: etcdserver: authentication failed" in str(raised.value)
    assert f"{down}: " in str(raised.value)
    assert (etcd.is_healthy(up), etcd.is_healthy(down)) == (True, False)
    with pytest.raises(RefusedError, match="authentication failed"):
        etcd.log_in(up, "root", "wrong")


def test_a_client_logs_in_again_when_its_token_has_ended(record: Record) -> None:
    record.put({"/b": "kept"})
    record.call("/v3/auth/user/changepw", {"name": "root", "password": PASSWORD})
    assert record.get("/b")[0] == "kept"


def test_a_watch_reports_changes_and_ends_after_silence(record: Record) -> None:
    record.get("/c/key")
    with record.watched("/c/", 2) as messages:
        record.put({"/c/key": "1", "/d/key": "1"})
        assert [len(json.loads(one)["result"]["events"]) for one in messages] == [1]


def test_the_record_keeps_the_first_image_and_notices_another_decision(record: Record) -> None:
    record.write_first("blog", "first", "me")
    record.write_first("blog", "second", "you")
    assert (record.images(), len(record.history("blog"))) == ({"blog": "first"}, 1)
    assert record.scale("blog", 3, by="me", reason="", seen=0)
    with pytest.raises(ChangedMeanwhileError):
        record.scale("blog", 4, by="you", reason="", seen=0)
    record.note_away(["app2"])
    assert record.spread() == {"replicas": {"blog": 3}, "away": ["app2"], "stopped": []}


def test_one_transaction_records_a_release_of_as_many_services_as_can_exist(record: Record) -> None:
    """Their names and images are as long as they can be. Each has a lock that is compared."""
    names = [f"{number:s>63}" for number in NUMBERS]
    old, new = (dict.fromkeys(names, f"{'r' * 255}:{'t' * 128}@sha256:{digit * 64}") for digit in "01")
    try:
        for images in (old, new):
            assert record.write_together(images, images, "me", {f"/locks/{name}": "0" for name in names})
        assert record.images().items() >= new.items()
    finally:
        record.call("/v3/kv/deleterange", key_range(PREFIX))


def test_only_one_host_gets_a_run(connection: Connection) -> None:
    with closing(Runs(connection, 30)) as runs:
        assert [runs.claim("blog/report", 60, host).host for host in ("app1", "app2")] == ["app1", "app1"]


def test_etcd_yield_moves_the_leadership_only_from_the_leader(connection: Connection, tmp_path: Path) -> None:
    (password := tmp_path / "password").write_text(PASSWORD, encoding="utf-8")
    files = dict.fromkeys(("ETCD_TRUSTED_CA_FILE", "ETCD_CERT_FILE", "ETCD_KEY_FILE"), str(connection["key"]))

    def moves(member: int) -> bool:
        env = os.environ | files | {"ETCD_ADVERTISE_CLIENT_URLS": f"https://{connection['endpoints'][member]}"}
        command = [sys.executable, str(agent.installed("postgres.etcd_yield")), str(password)]
        return "leadership moved" in subprocess.run(command, env=env, capture_output=True, text=True, check=True).stderr

    moves(0)
    assert [moves(0), moves(1), moves(1), moves(0)] == [False, True, False, True]
