"""Celery and BullMQ use a Valkey of their own, which survives its hosts (docs/deploy/stores.md#valkey)."""

import json
import shutil
import time
import uuid
from collections.abc import Iterator

import httpx
import pytest

from freehold.lab.debian import APT_OPTIONS, SUITE, apt_sources
from freehold.lab.machine import run
from tests.support import deploys, hangs, people, watch
from tests.support.commands import freehold
from tests.support.needs import (
    WRITABLE_SECONDS,
    Loss,
    asked,
    deletes,
    eventually,
    inside,
)
from tests.support.site import HostError, Site
from tests.system.services import application
from tests.system.services.application import NAME, NUMBER, WORKER
from tests.system.services.declared import LONG_SECONDS, PROGRAMS, Declared

pytestmark = pytest.mark.slow("six minutes", "needs")

NODE = "bull"
PORT = 17200 + NUMBER
DATA = f"/var/lib/valkey/own/{NAME}"
SERVER = f"valkey-own@{NAME}.server"


def declare(declared: Declared) -> None:
    """Add Node with BullMQ."""
    application.declare(declared)
    app, root = declared.folder / "app", declared.folder / "root"
    shutil.copytree(PROGRAMS / "bullmq", app)
    run("npm", "ci", "--ignore-scripts", "--omit=optional", f"--prefix={app}", root=False)
    options = ("--quiet", "--variant=extract", "--include=nodejs", *(f"--aptopt={one}" for one in APT_OPTIONS))
    run("mmdebstrap", *options, SUITE, str(root), *apt_sources())
    declared.entries[NODE] = declared.image(NODE, {"usr": root / "usr", "opt/app": app}) | {
        "number": 83,
        "port": 8000,
        "health": "/health",
        "drain_seconds": 2,
        "memory_mb": 128,
        "command": ["node", "/opt/app/main.js"],
        "routes": [{"path": "/bull/", "timeout_ms": 25000}],
        "needs": {"valkey": {"memory_mb": 16}},
    }
    run("rm", "-rf", str(root))


def works(site: Site) -> None:
    """Wait until Celery and BullMQ each have run a job."""
    with people.browser(site) as client:
        for page in ("/notes/tasks/", "/bull/"):
            text = uuid.uuid4().hex
            eventually(client, page + text, text.upper())


def command(site: Site, *words: object) -> str:
    """Return the answer to a command from a replica."""
    return inside(
        site, NAME, f"import redis\nprint(redis.from_url(os.environ['REDIS_URL']).execute_command(*{words!r}))"
    )


def primary(site: Site) -> str:
    """Return the host of the primary, when every server follows it."""

    def complaints() -> list[str]:
        text = command(site, "INFO", "replication")
        return [] if text.count("'online'") == len(site.groups["data"]) - 1 else [text]

    watch.wait_for(complaints)
    said = command(site, "INFO", "replication")
    (host,) = (one for one in site.groups["data"] if f"'{site.addresses[one]}'" not in said)
    return host


def lead_on(site: Site, host: str) -> None:
    """Make a host the primary: it is the only replica that answers when the primary stops."""
    if (first := primary(site)) != host:
        (third,) = set(site.groups["data"]) - {host, first}
        promoted = (
            f"sudo journalctl --unit={SERVER} --since=@{int(time.time())} | grep -c 'PRIMARY MODE enabled' || true"
        )
        with hangs.program(site, third, SERVER):
            time.sleep(6)
            with hangs.program(site, first, SERVER):
                watch.wait_for(lambda: [] if int(site.ask(host, promoted)) else [f"{host} is not promoted"], pause=1)
        watch.wait_for(lambda: [] if primary(site) == host else [f"{host} does not lead"])


def test_celery_reaches_all_its_workers(site: Site, client: httpx.Client) -> None:
    """That takes publish and subscribe, with patterns."""
    works(site)
    eventually(client, "/notes/workers", str(len(site.groups["app"])))


def test_a_service_cannot_change_its_server_or_reach_another(site: Site) -> None:
    hello = "__sentinel__:hello"
    refused = [
        ("CONFIG", "SET", "maxmemory", 0),
        ("REPLICAOF", "NO", "ONE"),
        ("PUBLISH", hello, "text"),
        ("EVAL", f"return redis.call('publish', '{hello}', 'text')", 0),
    ]
    for words in refused:
        with pytest.raises(HostError, match=r"(?i)no permissions"):
            command(site, *words)
    assert command(site, "PUBLISH", "_news", "text") == "0"
    for target in (("10.89.83.1", 15479), (site.addresses[site.groups["data"][0]], PORT)):
        with pytest.raises(HostError, match="timed out"):
            inside(site, NAME, f"import socket\nsocket.create_connection({target!r}, 2)")
    with pytest.raises(HostError, match="AuthenticationError"):
        inside(site, NAME, f"import redis\nredis.Redis('10.89.{NUMBER}.1', 15479).get('key')")


def test_prometheus_and_status_see_every_server(site: Site) -> None:
    expression = f'redis_up{{cluster=~"(store|sentinel)-{NAME}"}} == 1'
    watch.wait_for(lambda: [] if len(watch.query(site, expression)) == 2 * len(site.groups["data"]) else [expression])
    assert watch.query(site, 'ALERTS{alertname=~"Valkey.+", alertstate="firing"}') == []
    assert json.loads(freehold("status", "--json"))["valkeys"][NAME] == [primary(site)]
    assert f"{NAME} on {primary(site)}, " in freehold("status", WORKER)


def test_servers_and_sentinels_load_a_renewed_certificate(site: Site) -> None:
    host = site.groups["data"][0]
    served = "openssl s_client -connect {}:{} </dev/null 2>/dev/null | openssl x509"
    site.ask(host, "sudo rm /etc/freehold/pki/valkey.crt /etc/freehold/pki/series/valkey.json")
    recap, _, printed = deploys.converge("--tags", "certificates", "--limit", host)
    assert recap[host].changed, deploys.complaint(printed)
    wanted = site.ask(host, "sudo openssl x509 -in /etc/freehold/pki/valkey.crt")
    assert [site.ask(host, served.format(site.addresses[host], port)) for port in (PORT, PORT + 200)] == [wanted] * 2


EVERY_KIND = """import redis
server, last = (redis.Redis.from_url(os.environ["REDIS_URL"][:-1] + number) for number in ("0", "15"))
"""
FILL = r"""server.set(b"odd \xff\r\n", b"\x00\xfe", exat=4000000000)
server.xadd("stream", {"a": 1})
server.xgroup_create("stream", "readers", 0)
last.mset({f"key{number}": number for number in range(20000)})
server.function_load("#!lua name=mine\nredis.register_function('seven', function() return 7 end)")
try:
    [server.set(f"big{number}", os.urandom(100000)) for number in range(1000)]
except redis.OutOfMemoryError:
    print("full")"""
READ = r"""print(server.get(b"odd \xff\r\n"), server.expiretime(b"odd \xff\r\n"), server.xinfo_groups("stream"))
print(last.dbsize(), server.function_list(), len(server.keys("big*")))
print(server.get("after"), server.info()["maxmemory"])"""


def test_a_full_valkey_is_restored_and_the_restore_can_be_undone(site: Site) -> None:
    def restore(to: str) -> str:
        return freehold("restore", f"--valkey={NAME}", f"--to={to}", "--confirm=lab", seconds=LONG_SECONDS)

    try:
        assert inside(site, NAME, EVERY_KIND + FILL) == "full"
        before = inside(site, NAME, EVERY_KIND + READ)
        assert "valkey (buckets) is done" in freehold("backup", seconds=LONG_SECONDS)
        then = time.strftime("%Y-%m-%d %H:%M:%S")
        inside(site, NAME, EVERY_KIND + "server.flushall(), server.function_flush(), server.set('after', 1)")
        with pytest.raises(AssertionError, match="No backup of the Valkey"):
            restore("2020-01-01 00:00")
        with pytest.raises(AssertionError, match="must be the name"):
            freehold("restore", f"--valkey={NAME}", f"--to={then}")
        printed = restore(then)
        assert inside(site, NAME, EVERY_KIND + READ) == before
        restore(printed.split('"')[-2])
        assert (command(site, "GET", "after"), command(site, "EXISTS", "stream")) == ("b'1'", "0")
    finally:
        # Celery's workers do not declare their queues again.
        command(site, "FLUSHALL")
        site.ask_all(site.groups["app"], f"sudo systemctl restart svc-{WORKER}@1")
    works(site)


def test_a_snapshot_without_room_is_refused(site: Site) -> None:
    """On a server, the databases have the same disk."""
    script = f"""
        mount -t tmpfs -o size=700M small /var/tmp
        freehold-backup back-up
        freehold-backup restore-valkey --name={NAME} --to=$(date +%s) 2>&1
    """
    printed = site.ask(site.primary(), "sudo unshare --mount sh -e || true", script, LONG_SECONDS)
    assert printed.count("in /var/tmp, but only 700 MB are free") == 4  # three backups and the restore


def test_a_primary_that_returns_without_its_files_does_not_empty_the_replicas(site: Site, client: httpx.Client) -> None:
    host, page = primary(site), f"/notes/keys/{uuid.uuid4().hex}"
    client.post(page, content="kept").raise_for_status()
    units = f"'valkey-own@{NAME}.*'"
    site.ask(host, f"sudo systemctl kill -s STOP {units}; sudo find {DATA} -mindepth 1 -delete")
    site.ask(host, f"sudo systemctl kill -s KILL {units}")
    watch.configure("valkey")
    assert primary(site) != host
    eventually(client, page, "kept")


def test_a_host_that_returns_with_old_data_does_not_become_the_primary(site: Site, client: httpx.Client) -> None:
    """Meanwhile the primary has failed too, and Sentinel considers a replica outdated after 40 s without one."""
    first, page = primary(site), f"/notes/keys/{uuid.uuid4().hex}"
    stale, current = (one for one in site.groups["data"] if one != first)
    signal = f"sudo systemctl kill 'valkey-own@{NAME}.*' -s"
    try:
        site.ask(stale, f"{signal} STOP")
        client.post(page, content="kept").raise_for_status()
        site.ask(first, f"{signal} STOP")
        time.sleep(65)
        site.ask(stale, f"{signal} KILL")
        eventually(client, page, "kept")
    finally:
        site.ask_all([stale, first], f"{signal} KILL")
    assert primary(site) == current


def test_data_survives_a_stop_of_all_servers(site: Site, client: httpx.Client) -> None:
    page = f"/notes/keys/{uuid.uuid4().hex}"
    client.post(page, content="kept").raise_for_status()
    site.ask_all(site.groups["data"], "sudo systemctl kill -s KILL 'valkey-own@*'")
    eventually(client, page, "kept")
    works(site)


def during_drain(declared: Declared, host: str) -> Iterator[None]:
    """The primary moves, and no write fails or is lost."""
    site = declared.site
    with asked(site, "POST", "/notes/keys/drain{}", "") as writes:
        yield
    works(site)
    print(f"the slowest write took {max(one.ended - one.sent for one in writes):.1f} s")
    yield
    assert {one.is_right for one in writes} == {True}
    assert primary(site) != host
    assert command(site, "KEYS", "*:drain*").count(":drain") >= len(writes)


def during_power_cut(declared: Declared, loss: Loss) -> Iterator[None]:
    """The former primary starts with its old data, and for some seconds believes that it still is the primary."""
    site, page = declared.site, f"/notes/keys/{uuid.uuid4().hex}"
    with people.browser(site) as client:
        client.post(page, content="kept").raise_for_status()
    with asked(site, "POST", "/notes/keys/cut{}", "") as writes:
        with asked(site, "GET", page, "kept") as reads:
            yield
        works(site)
        yield
    print(f"Valkey took the first write after {loss.pause(writes):.1f} s")
    assert primary(site) != loss.host
    assert loss.failures(reads) == []
    assert max([loss.pause(writes), *loss.failures(writes)]) < WRITABLE_SECONDS
    assert command(site, "KEYS", "*:cut*").count(":cut") >= sum(one.is_right for one in writes) - 1


def during_removal(declared: Declared) -> Iterator[None]:
    """Data stays until its deletion is confirmed."""
    site, key, hosts = declared.site, uuid.uuid4().hex, declared.site.groups["data"]
    with people.browser(site) as client:
        eventually(client, f"/bull/{key}", key.upper())
    yield
    assert site.ask_all(hosts, "systemctl list-units --quiet 'valkey-own@*'") == dict.fromkeys(hosts, "")
    assert all(key in site.ask(host, f"sudo grep -rhao {key} /var/lib/valkey/own/{NODE}") for host in hosts)
    assert deletes(site, NODE)
    assert NODE not in str(site.ask_all(hosts, "sudo ls /var/lib/valkey/own"))
