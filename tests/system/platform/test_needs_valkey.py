"""Celery and BullMQ use a Valkey of their own, which survives its hosts (docs/deploy/stores.md#valkey)."""

import json
import shutil
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from freehold.connect import playbooks
from freehold.lab.debian import APT_OPTIONS, SUITE, apt_sources
from freehold.lab.machine import run
from freehold.sample import app_image
from tests.support import deploys, health, images, people, watch
from tests.support.commands import freehold
from tests.support.needs import (
    PAUSE_SECONDS,
    VIP_SECONDS,
    WRITABLE_SECONDS,
    asked,
    converge,
    eventually,
    inside,
    variables_file,
)
from tests.support.site import HostError, Site

pytestmark = pytest.mark.slow("twenty minutes", "valkey")

HERE = Path(__file__).parent
WEB, WORKER, NODE, SHARED = "jobs", "jobs-worker", "bull", "in-cluster"
PORT = 17200 + 81
DATA = f"/var/lib/valkey/own/{WEB}"
STARTED = f"systemctl show --property=InvocationID --value svc-{WEB}@1 svc-{WORKER}@1 svc-{NODE}@1"
LONG_SECONDS = 900


def image(site: Site, folder: Path, name: str, added: dict[str, Path], *env: str) -> dict[str, str]:
    """Return the keys of an entry for the sample shop's image with more files."""
    source, archive = site.lab.state / "artifacts" / "orders.tar", folder / f"{name}.tar"
    digest = images.variant(source, archive, name, added, Env=["PATH=/usr/bin:/bin", *env])
    return {"image": f"{name}@{digest}", "archive": str(archive)}


def entries(site: Site, folder: Path) -> list[dict[str, object]]:
    """Return Django with a worker of Celery, Node with BullMQ, and a user of the shared cluster."""
    packages = app_image.site_packages(HERE / "notes" / "requirements.txt")
    added = {"opt/lib": packages, "opt/jobs.py": HERE / "notes" / "jobs.py"}
    python = image(site, folder, WEB, added, "PYTHONPATH=/opt:/opt/lib:/opt/orders/lib")
    shutil.copytree(HERE / "bullmq", folder / "app")
    run("npm", "ci", "--ignore-scripts", "--omit=optional", f"--prefix={folder / 'app'}", root=False)
    options = ("--quiet", "--variant=extract", "--include=nodejs", *(f"--aptopt={one}" for one in APT_OPTIONS))
    run("mmdebstrap", *options, SUITE, str(folder / "root"), *apt_sources())
    node = image(site, folder, NODE, {"usr": folder / "root" / "usr", "opt/app": folder / "app"})
    run("rm", "-rf", str(folder / "root"))
    web = {"port": 8000, "health": "/health", "drain_seconds": 2}
    server = ["python3", "-m", "granian", "--interface=wsgi", "--host=0.0.0.0", "--port=8000", "--blocking-threads=16"]
    return [
        python
        | web
        | {
            "name": WEB,
            "number": 81,
            "command": [*server, "jobs:application"],
            "routes": [
                {"path": "/jobs/", "timeout_ms": 25000},
                {"path": "/jobs/keys/", "method": "GET", "timeout_ms": 25000, "retries": 3, "retry_timeouts": True},
            ],
            "needs": {"valkey": {"memory_mb": 16}},
        },
        python
        | {
            "name": WORKER,
            "number": 82,
            "memory_mb": 128,
            "command": ["python3", "-m", "celery", "--app=jobs", "worker", "--pool=threads"],
            "needs": {"valkey": {"name": WEB}},
        },
        node
        | web
        | {
            "name": NODE,
            "number": 83,
            "memory_mb": 128,
            "command": ["node", "/opt/app/main.js"],
            "routes": [{"path": "/bull/", "timeout_ms": 25000}],
            "needs": {"valkey": None},
        },
        python
        | {
            "name": SHARED,
            "number": 84,
            "memory_mb": 64,
            "command": ["sleep", "infinity"],
            "drain_seconds": 1,
            "needs": {"valkey": {"cluster": True}},
        },
    ]


@pytest.fixture(scope="module")
def jobs(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[httpx.Client]:
    """Add the entries to the inventory, converge, and return a browser."""
    added = {"services": "{{ topology_order_services + jobs }}", "jobs": entries(site, tmp_path_factory.mktemp("j"))}
    variables_file(site).write_text(json.dumps(added), encoding="utf-8")
    try:
        converge()
        with people.browser(site) as browser:
            browser.timeout = httpx.Timeout(30)
            works(browser)
            yield browser
    finally:
        variables_file(site).unlink(missing_ok=True)


def works(browser: httpx.Client) -> None:
    """Wait until Celery and BullMQ each have run a job."""
    for page in ("/jobs/tasks/", "/bull/"):
        text = uuid.uuid4().hex
        eventually(browser, page + text, text.upper())


def command(site: Site, *words: object, service: str = WEB) -> str:
    """Return the answer to a command from a replica."""
    client = "RedisCluster" if service == SHARED else "Redis"
    connect = f"redis.{client}.from_url(os.environ['REDIS_URL'])"
    return inside(site, service, f"import redis\nprint({connect}.execute_command(*{words!r}))")


def primary(site: Site) -> str:
    """Return the host of the primary, when every server follows it."""

    def complaints() -> list[str]:
        text = command(site, "INFO", "replication")
        return [] if text.count("'online'") == len(site.groups["data"]) - 1 else [text]

    watch.wait_for(complaints)
    said = command(site, "INFO", "replication")
    (host,) = (one for one in site.groups["data"] if f"'{site.addresses[one]}'" not in said)
    return host


def test_celery_reaches_all_its_workers(site: Site, jobs: httpx.Client) -> None:
    """That takes publish and subscribe, with patterns."""
    eventually(jobs, "/jobs/workers", str(len(site.groups["app"])))


@pytest.mark.usefixtures("jobs")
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
            inside(site, WEB, f"import socket\nsocket.create_connection({target!r}, 2)")
    with pytest.raises(HostError, match="AuthenticationError"):
        inside(site, WEB, "import redis\nredis.Redis('10.89.81.1', 15479).get('key')")


@pytest.mark.usefixtures("jobs")
def test_a_full_valkey_refuses_writes_and_keeps_its_keys(site: Site) -> None:
    try:
        with pytest.raises(HostError, match="maxmemory"):
            [command(site, "SETRANGE", f"big{number}", 3 << 20, "x") for number in range(8)]
        assert command(site, "STRLEN", "big0") == str((3 << 20) + 1)
    finally:
        command(site, "DEL", *(f"big{number}" for number in range(8)))


@pytest.mark.usefixtures("jobs")
def test_a_user_of_the_shared_cluster_has_only_its_prefix(site: Site) -> None:
    prefix = inside(site, SHARED, "print(os.environ['REDIS_PREFIX'])")
    assert command(site, "SET", f"{prefix}key", "text", service=SHARED) == "True"
    with pytest.raises(HostError, match=r"(?i)no permissions"):
        command(site, "GET", "orders:key", service=SHARED)


@pytest.mark.usefixtures("jobs")
def test_prometheus_and_status_see_every_server(site: Site) -> None:
    expression = f'redis_up{{cluster=~"(store|sentinel)-{WEB}"}} == 1'
    watch.wait_for(lambda: [] if len(watch.query(site, expression)) == 2 * len(site.groups["data"]) else [expression])
    assert watch.query(site, 'ALERTS{alertname=~"Valkey.+", alertstate="firing"}') == []
    assert json.loads(freehold("status", "--json"))["valkeys"][WEB] == [primary(site)]
    assert f"{WEB} on {primary(site)}, " in freehold("status", WORKER)


@pytest.mark.usefixtures("jobs")
def test_a_second_run_changes_nothing() -> None:
    assert converge() == set()


@pytest.mark.usefixtures("jobs")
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


def test_a_full_valkey_is_restored_and_the_restore_can_be_undone(site: Site, jobs: httpx.Client) -> None:
    def restore(to: str) -> str:
        return freehold("restore", f"--valkey={WEB}", f"--to={to}", "--confirm=lab", seconds=LONG_SECONDS)

    try:
        assert inside(site, WEB, EVERY_KIND + FILL) == "full"
        before = inside(site, WEB, EVERY_KIND + READ)
        assert "valkey (buckets) is done" in freehold("backup", seconds=LONG_SECONDS)
        then = time.strftime("%Y-%m-%d %H:%M:%S")
        inside(site, WEB, EVERY_KIND + "server.flushall(), server.function_flush(), server.set('after', 1)")
        with pytest.raises(AssertionError, match="No backup of the Valkey"):
            restore("2020-01-01 00:00")
        with pytest.raises(AssertionError, match="must be the name"):
            freehold("restore", f"--valkey={WEB}", f"--to={then}")
        printed = restore(then)
        assert inside(site, WEB, EVERY_KIND + READ) == before
        restore(printed.split('"')[-2])
        assert (command(site, "GET", "after"), command(site, "EXISTS", "stream")) == ("b'1'", "0")
    finally:
        # Celery's workers do not declare their queues again.
        command(site, "FLUSHALL")
        site.ask_all(site.groups["app"], f"sudo systemctl restart svc-{WORKER}@1")
    works(jobs)


def test_a_snapshot_without_room_is_refused(site: Site) -> None:
    """On a server, the databases have the same disk."""
    script = f"""
        mount -t tmpfs -o size=700M small /var/tmp
        freehold-backup back-up
        freehold-backup restore-valkey --name={WEB} --to=$(date +%s) 2>&1
    """
    printed = site.ask(site.primary(), "sudo unshare --mount sh -e || true", script, LONG_SECONDS)
    assert printed.count("in /var/tmp, but only 700 MB are free") == 3  # two backups and the restore


def test_a_drain_moves_the_primary_and_loses_no_write(site: Site, jobs: httpx.Client) -> None:
    host = primary(site)
    with asked(site, "POST", "/jobs/keys/drain{}", "") as writes:
        freehold("drain", host, seconds=LONG_SECONDS)
    try:
        works(jobs)
    finally:
        freehold("resume", seconds=LONG_SECONDS)
    failed, slowest = sum(not one.is_right for one in writes), max(one.ended - one.sent for one in writes)
    print(f"drain: {failed} of {len(writes)} writes failed, the slowest took {slowest:.1f} s")
    assert primary(site) != host
    assert command(site, "KEYS", "*:drain*").count(":drain") >= len(writes) - failed
    assert failed == 0


def test_a_power_cut_fails_no_read_and_needs_no_restart(site: Site, jobs: httpx.Client) -> None:
    health.wait_until_whole(site)
    host, page = primary(site), f"/jobs/keys/{uuid.uuid4().hex}"
    others, has_vip = [one for one in site.groups["app"] if one != host], site.holds_vip(host)
    started = site.ask_all(others, STARTED)
    jobs.post(page, content="kept").raise_for_status()
    with asked(site, "GET", page, "kept") as reads, asked(site, "POST", "/jobs/keys/cut{}", "") as writes:
        time.sleep(3)
        began = time.monotonic()
        site.lab.power_cut(host)
        cut = time.monotonic()
        try:
            time.sleep(WRITABLE_SECONDS + 10)
            with people.browser(site) as client:
                works(client)
        except BaseException:
            site.lab.power_on(host)
            raise
    # The former primary starts with its old data, and for some seconds believes that it still is the primary.
    site.lab.power_on(host, wait=False)
    later, end = 0, time.monotonic() + WRITABLE_SECONDS
    while time.monotonic() < end:
        later += 1
        jobs.post(f"/jobs/keys/later{uuid.uuid4().hex}").raise_for_status()
        time.sleep(PAUSE_SECONDS)
    health.wait_until_whole(site)
    assert primary(site) != host
    assert command(site, "KEYS", "*:later*").count(":later") >= later
    in_flight = [one for one in reads if has_vip and one.ended > began and one.sent < cut + VIP_SECONDS]
    failed = [round(one.sent - cut, 1) for one in reads if not one.is_right and one not in in_flight]
    pause = min(one.ended for one in writes if one.is_right and one.sent > cut) - cut
    print(f"power cut: {len(failed)} of {len(reads)} reads failed, first write after {pause:.1f} s")
    assert len(reads) - len(in_flight) > WRITABLE_SECONDS / PAUSE_SECONDS
    assert failed == []
    assert pause < WRITABLE_SECONDS
    assert [one for one in writes if not one.is_right and one.sent > cut + WRITABLE_SECONDS] == []
    assert command(site, "KEYS", "*:cut*").count(":cut") >= sum(one.is_right for one in writes) - 1
    assert site.ask_all(others, STARTED) == started


def test_a_primary_that_returns_without_its_files_does_not_empty_the_replicas(site: Site, jobs: httpx.Client) -> None:
    host, page = primary(site), f"/jobs/keys/{uuid.uuid4().hex}"
    jobs.post(page, content="kept").raise_for_status()
    units = f"'valkey-own@{WEB}.*'"
    site.ask(host, f"sudo systemctl kill -s STOP {units}; sudo find {DATA} -mindepth 1 -delete")
    site.ask(host, f"sudo systemctl kill -s KILL {units}")
    watch.configure("valkey")
    assert primary(site) != host
    eventually(jobs, page, "kept")


def test_a_host_that_returns_with_old_data_does_not_become_the_primary(site: Site, jobs: httpx.Client) -> None:
    """Meanwhile the primary has failed too, and Sentinel considers a replica outdated after 40 s without one."""
    first, page = primary(site), f"/jobs/keys/{uuid.uuid4().hex}"
    stale, current = (one for one in site.groups["data"] if one != first)
    signal = f"sudo systemctl kill 'valkey-own@{WEB}.*' -s"
    try:
        site.ask(stale, f"{signal} STOP")
        jobs.post(page, content="kept").raise_for_status()
        site.ask(first, f"{signal} STOP")
        time.sleep(65)
        site.ask(stale, f"{signal} KILL")
        eventually(jobs, page, "kept")
    finally:
        site.ask_all([stale, first], f"{signal} KILL")
    assert primary(site) == current


def test_data_survives_a_stop_of_all_servers(site: Site, jobs: httpx.Client) -> None:
    page = f"/jobs/keys/{uuid.uuid4().hex}"
    jobs.post(page, content="kept").raise_for_status()
    site.ask_all(site.groups["data"], "sudo systemctl kill -s KILL 'valkey-own@*'")
    eventually(jobs, page, "kept")
    works(jobs)


def test_data_stays_until_its_deletion_is_confirmed(site: Site, jobs: httpx.Client) -> None:
    key, hosts = uuid.uuid4().hex, site.groups["data"]
    jobs.post(f"/jobs/keys/{key}", content="kept").raise_for_status()
    command(site, "SET", f"{SHARED}:key", "text", service=SHARED)

    def deletes(name: str) -> bool:
        recap = playbooks.play(
            site.inventory, "remove", variables={"service": name, "confirm": Path(site.inventory).name}
        )
        return any(seen.changed for seen in recap.values())

    assert not deletes(WEB)
    variables_file(site).unlink()
    converge()
    assert site.ask_all(hosts, "systemctl list-units --quiet 'valkey-own@*'") == dict.fromkeys(hosts, "")
    assert all(key in str(said) for said in site.ask_all(hosts, f"sudo grep -rhao {key} {DATA}").values())
    assert [deletes(name) for name in (WEB, SHARED, SHARED, NODE)] == [True, True, False, True]
    assert site.ask_all(hosts, "sudo ls /var/lib/valkey/own") == dict.fromkeys(hosts, "")
