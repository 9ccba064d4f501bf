"""App hosts and data hosts are added and removed, manually and with the load, and no order fails."""

import itertools
import math
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import httpx
import pytest
import yaml

from freehold.state.fleet import Fleet
from tests import ROOT
from tests.support import deploys, figures, health, ledger, watch
from tests.support import site as sites
from tests.support.orders import Load
from tests.support.people import browser, log_in, new_user, sign_up
from tests.support.site import Site

SKUS = ("HOSTS-1", "HOSTS-2")
SERVICE = "orders-api"
READ_PAUSE_SECONDS = 0.1
# Each has a session, on whichever node of Valkey.
BROWSERS = 12
# Ansible's, where a host did not answer; all the others are as they should be.
UNREACHABLE = 4
# The arguments of scale.yml that leave only the declared hosts of a tier.
DECLARED = {
    "app": {"app_hosts": 2},
    "replica": {"postgres_replicas": 0},
    "shard": {"valkey_shards": 3},
    "broker": {"rabbitmq_brokers": 3},
}


def scaled(expected: int = 0, **variables: object) -> float:
    """Run scale.yml, check its exit status, and return its seconds; the AssertionError has the end of the output."""
    started = time.monotonic()
    status, printed = deploys.scale(**variables)
    assert status == expected, printed[-4000:]
    return round(time.monotonic() - started, 1)


@pytest.fixture(autouse=True)
def _remove_added_hosts(site: Site) -> Iterator[None]:
    """Remove the hosts that a failed test has left behind, because the next test would fail on them."""
    yield
    for tier in Fleet(site.lab.state).hosts():
        scaled(**DECLARED[tier])


def first_request(site: Site, host: str, since: float) -> float:
    """Return when an edge first had an answer of a host, in seconds of the clock, as its log has it."""
    command = f'sudo journalctl --unit=haproxy --since=@{since:.0f} --output=short-unix --grep=\'"server": "{host}"\''
    said = site.ask_all(site.groups["edge"], f"{command} | head -n 1")
    return min(
        (float(line.split()[0]) for line in said.values() if isinstance(line, str) and line[:1].isdigit()),
        default=math.inf,
    )


def containers(site: Site, host: str) -> str:
    """Return the names of what runs on a host of the lab, a line each."""
    return site.lab.ssh(site.lab.host(host).address, "sudo podman ps --format '{{.Names}}'")


def active(site: Site, host: str) -> bool:
    """Return whether a host's autoscaler is the active one."""
    return "freehold_autoscaler_active 1\n" in site.ask(host, "curl -sS http://127.0.0.1:9109/")


REQUESTS = f'freehold_replica_requests_total{{service="{SERVICE}", instance="%s"}}[15s]'
DOWN = 'up{instance="replica1"} == 0'
QUERIES = 'pgbouncer_stats_queries_pooled_total{database="orders", instance="%s"}[1m]'


def lately(site: Site, counted: str, host: str) -> float:
    """Return how much a counter of a host grew lately: requests to its replicas, or queries through its PgBouncer."""
    found = watch.query(site, f"sum(increase({counted % host}))")
    return float(found[0]["value"][1]) if found else 0.0


@pytest.mark.slow("four minutes", "hosts")
def test_an_app_host_comes_and_goes_and_no_request_fails(site: Site, mixed_rate: float) -> None:
    """The new host is in the zone that had none, gets requests, and finishes them before it is removed completely."""
    ledger.stock_up(site, SKUS)
    declared = {host.name for host in site.lab.hosts()}
    load = Load(site, SKUS, rate=mixed_rate, name="hosts", mixed=True)
    report: dict[str, object] = {}

    def events() -> None:
        report["come_s"] = scaled(app_hosts=3)
        (new,) = (host for host in site.lab.hosts() if host.name not in declared)
        assert (new.name, new.zone, new.running) == ("app3", "c", True)
        scaled(service=SERVICE, replicas=3)
        watch.wait_for(lambda: [] if lately(site, REQUESTS, new.name) > 0 else [f"{new.name} takes no requests"])
        report["go_s"] = scaled(app_hosts=2)

    load.during(events)
    figures.keep("app", report | {"failed": len(load.failed), "p99_ms": load.quantile_ms(0.99)})
    assert not load.failed, load.complaint()
    assert ledger.check(site, load.accepted).faults == []
    assert {host.name for host in site.lab.hosts()} == declared
    assert Fleet(site.lab.state).hosts() == {}
    assert not (site.lab.state / "volumes" / "app3").exists()
    watched = 'up{instance="app3"} or ALERTS{instance="app3", alertstate="firing"}'
    watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, watched)])


class Reads:
    """A user who reads orders and searches the catalogue in several browsers for as long as a block runs."""

    def __init__(self, site: Site) -> None:
        """Say of whom."""
        self._site = site
        self._end = threading.Event()
        self.answers = 0
        self.failed: list[str] = []

    def _read(self) -> None:
        with ExitStack() as stack:
            browsers = [stack.enter_context(browser(self._site)) for _ in range(BROWSERS)]
            user = new_user()
            subjects = {sign_up(browsers[0], user), *(log_in(client, user) for client in browsers[1:])}
            if len(subjects) != 1 or "" in subjects:
                self.failed.append(f"log-in: {subjects}")
                return
            # Each search is another one: what is asked for twice within a second is answered from memory.
            for number, client in enumerate(itertools.cycle(browsers)):
                if self._end.wait(READ_PAUSE_SECONDS):
                    return
                path = "/v1/orders" if number // BROWSERS % 2 else f"/v1/products?q=hosts-{number}"
                try:
                    answer = client.get(path)
                except httpx.HTTPError as error:
                    self.failed.append(f"{path}: {error!r}")
                    continue
                self.answers += 1
                if answer.status_code != httpx.codes.OK:
                    self.failed.append(f"{path}: {answer.status_code} {answer.text[:200]}")

    @contextmanager
    def running(self) -> Iterator[None]:
        """Read until the block ends."""
        thread = threading.Thread(target=self._read)
        thread.start()
        try:
            yield
        finally:
            self._end.set()
            thread.join()


@pytest.mark.slow("six minutes", "stores")
def test_a_read_replica_comes_and_goes_and_no_request_fails(site: Site, mixed_rate: float) -> None:
    """It copies the primary, is read from, never leads, and has ended its queries before it goes without a trace."""
    ledger.stock_up(site, SKUS)
    declared = {host.name for host in site.lab.hosts()}
    load = Load(site, SKUS, rate=mixed_rate, name="replicas", mixed=True)
    reads = Reads(site)
    report: dict[str, object] = {}

    def events() -> None:
        report["come_s"] = scaled(postgres_replicas=1)
        (new,) = (host for host in site.lab.hosts() if host.name not in declared)
        assert (new.name, new.running) == ("replica1", True)
        health.wait_until_whole(sites.load())
        watch.wait_for(lambda: [] if lately(site, QUERIES, new.name) > 0 else [f"nothing is read from {new.name}"])
        watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, DOWN)])
        told = subprocess.run(
            [sys.executable, "-m", "freehold", "status"], capture_output=True, text=True, check=False, cwd=ROOT
        )
        assert new.name in told.stdout, told.stderr
        assert f"wrong: {new.name}" not in told.stdout, told.stdout
        report["go_s"] = scaled(postgres_replicas=0)

    with reads.running():
        load.during(events)
    figures.keep(
        "replica", report | {"failed": len(load.failed), "p99_ms": load.quantile_ms(0.99), "read": reads.answers}
    )
    assert not load.failed, load.complaint()
    assert not reads.failed, reads.failed[:5]
    assert ledger.check(site, load.accepted).faults == []
    assert {host.name for host in site.lab.hosts()} == declared
    assert Fleet(site.lab.state).hosts() == {}
    assert not (site.lab.state / "volumes" / "replica1").exists()
    watched = 'up{instance="replica1"} or ALERTS{instance="replica1", alertstate="firing"}'
    watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, watched)])
    health.wait_until_whole(site)


@pytest.mark.slow("six minutes", "stores")
@pytest.mark.parametrize(("asked", "tier"), [("valkey_shards", "shard"), ("rabbitmq_brokers", "broker")])
def test_shards_and_brokers_come_and_go_and_no_request_fails(
    site: Site, mixed_rate: float, asked: str, tier: str
) -> None:
    """Keys and sessions, or queues, move to two new hosts and back, while they are used."""
    ledger.stock_up(site, SKUS)
    declared = {host.name for host in site.lab.hosts()}
    load = Load(site, SKUS, rate=mixed_rate, name=tier, mixed=True)
    reads = Reads(site)
    report: dict[str, object] = {}

    def events() -> None:
        report["come_s"] = scaled(**{asked: 5})
        assert {host.name for host in site.lab.hosts()} == declared | {f"{tier}1", f"{tier}2"}
        health.wait_until_whole(sites.load())
        report["go_s"] = scaled(**{asked: 3})

    with reads.running():
        load.during(events)
    figures.keep(tier, report | {"failed": len(load.failed), "p99_ms": load.quantile_ms(0.99), "read": reads.answers})
    assert not load.failed, load.complaint()
    assert not reads.failed, reads.failed[:5]
    assert ledger.check(site, load.accepted).faults == []
    assert {host.name for host in site.lab.hosts()} == declared
    assert Fleet(site.lab.state).hosts() == {}
    health.wait_until_whole(site)


@pytest.mark.slow("four minutes", "hosts")
def test_hosts_that_do_not_answer_hold_up_nothing(site: Site) -> None:
    """A host comes while a declared one is dead, and one that died itself goes."""
    declared = {host.name for host in site.lab.hosts()}
    dead = site.groups["app"][0]
    site.lab.power_cut(dead)
    try:
        scaled(UNREACHABLE, app_hosts=3)
        # One for each of three hosts: of two, the dead one keeps its share for two minutes.
        scaled(UNREACHABLE, service=SERVICE, replicas=3)
        assert SERVICE in containers(site, "app3")
        site.lab.power_cut("app3")
        scaled(UNREACHABLE, app_hosts=2)
    finally:
        site.lab.power_on(dead)
    assert {host.name for host in site.lab.hosts()} == declared
    assert Fleet(site.lab.state).hosts() == {}
    health.wait_until_whole(site)


@pytest.mark.slow("eight minutes", "hosts")
def test_a_host_that_waits_is_taken_in_and_waits_again_afterwards(site: Site) -> None:
    """Before a new one is made; it keeps its disks and gives up all services."""
    spare = "spare1"
    file = ROOT / "inventories/lab/zz_drill.yml"
    variables = yaml.safe_load((ROOT / "inventories/lab/group_vars/app.yml").read_text(encoding="utf-8"))
    variables |= {"zone": "c", "address": f"{site.lab.prefix}.100", "fleet_tier": "app"}
    file.write_text(yaml.safe_dump({"all": {"children": {"standby": {"hosts": {spare: variables}}}}}), encoding="utf-8")

    try:
        deploys.make_hosts(spare)
        for _ in range(2):
            recap, _, printed = deploys.converge()
            assert all(host.failed == 0 for host in recap.values()), printed[-4000:]
        assert {name for name, host in recap.items() if host.changed} == set(), printed
        scaled(app_hosts=3)
        assert added(site) == {spare: "present"}
        scaled(service=SERVICE, replicas=3)
        assert SERVICE in containers(site, spare)
        scaled(app_hosts=2)
        assert added(site) == {}
        assert containers(site, spare).strip() == ""
    finally:
        file.unlink()
        site.lab.down(spare)
        deploys.converge()


# As the lab's, but for its patience, and by what is the same on any machine.
REPLICAS: dict[str, object] = {
    "min": 2,
    "max": 3,
    "metrics": [{"name": "rate", "target": 4}],
    "up": {"pause_seconds": 5},
    "down": {"window_seconds": 30, "step": 4, "pause_seconds": 5},
}
SERVICES = "{{ [topology_order_services[0] | combine({'scaling': drill_policy})] + topology_order_services[1:] }}"
LOW_RATE, MORE_RATE = 5, 10
# A second, for each host of PostgreSQL: what one who reads all the time has more than, and nobody else.
LOW_QUERIES = 2
# Patience with a host that is made, prepared or replaced.
HOST_SECONDS = 1800
STAYS_SECONDS = 60


PATIENCE = {"up": {"pause_seconds": 5}, "down": {"window_seconds": 30, "pause_seconds": 5}}


def app_hosts(least: int = 2, replicas: dict[str, object] = REPLICAS, fit: int = 2) -> dict[str, object]:
    """Return the variables for app hosts that follow the load, each with room for `fit` replicas, workers included."""
    hosts = {"min": least, "max": 3, "metrics": [{"name": "replicas", "target": fit}], **PATIENCE}
    return {"topology_host_scaling": hosts, "drill_policy": replicas, "services": SERVICES}


def read_replicas(queries: float) -> dict[str, object]:
    """Return the variables for read replicas that follow the load, with this target of queries per second and host."""
    reads = {"min": 0, "max": 1, "metrics": [{"name": "queries", "target": queries}], **PATIENCE}
    return {"topology_host_scaling": {}, "topology_replica_scaling": reads}


# Who reads a policy, by role and group.
FOLLOWING = (("prometheus", "prometheus"), ("autoscaler", "autoscaler"), ("service", "app"))


@contextmanager
def following(policies: dict[str, object]) -> Iterator[None]:
    """Have hosts follow the load, as an operator does: policies in the inventory, and `freehold autoscale`."""
    # Read last of the folder's files.
    file = ROOT / "inventories/lab/group_vars/all/zz_drill.yml"
    file.write_text(yaml.safe_dump(policies), encoding="utf-8")
    log = ROOT / "build/log/autoscale.txt"
    log.parent.mkdir(parents=True, exist_ok=True)
    try:
        for role, hosts in FOLLOWING:
            watch.configure(role, hosts)
        with (
            log.open("w", encoding="utf-8") as printed,
            subprocess.Popen(
                [sys.executable, "-m", "freehold", "autoscale"], stdout=printed, stderr=printed, cwd=ROOT
            ) as process,
        ):
            try:
                yield
                assert process.poll() is None, log.read_text(encoding="utf-8")
            finally:
                process.terminate()
    finally:
        file.unlink()
        for role, hosts in FOLLOWING:
            watch.configure(role, hosts)


def added(site: Site) -> dict[str, str]:
    """Return the added hosts, each with its state."""
    return {host.name: host.state for hosts in Fleet(site.lab.state).hosts().values() for host in hosts}


def settled(site: Site, wanted: dict[str, str]) -> list[str]:
    """Return what the added hosts are where they are not as wanted."""
    found = added(site)
    return [] if found == wanted else [f"added: {found}"]


@pytest.mark.slow("six minutes", "scaling")
def test_app_hosts_follow_the_load_though_an_ops_host_dies_meanwhile_and_no_order_fails(site: Site) -> None:
    """A host is added for replicas that do not fit, although the active autoscaler dies before it is ready.

    When the load falls, the other autoscaler decides to remove the host.
    """
    ledger.stock_up(site, SKUS)
    low = Load(site, SKUS, rate=LOW_RATE, name="hosts-low")
    more = Load(site, SKUS, rate=MORE_RATE, name="hosts-more")
    report: dict[str, object] = {}
    with following(app_hosts()), low.running():
        # The other one also lets people log in, which is another drill's.
        site.ask("ops2", "sudo systemctl stop freehold-autoscaler")
        watch.wait_for(lambda: [] if active(site, "ops1") else ["ops1 is not the active one"])
        site.ask("ops2", "sudo systemctl start freehold-autoscaler")
        began = time.time()
        with more.running():
            watch.wait_for(lambda: settled(site, {"app3": "arriving"}), pause=1)
            site.lab.power_cut("ops1")
            watch.wait_for(lambda: settled(site, {"app3": "present"}), HOST_SECONDS)
            watch.wait_for(
                lambda: ["app3 takes no requests"] if math.isinf(first_request(site, "app3", began)) else [],
                pause=5,
            )
        started = time.monotonic()
        watch.wait_for(lambda: settled(site, {}), HOST_SECONDS)
        report["go_s"] = round(time.monotonic() - started, 1)
        site.lab.power_on("ops1")
    step = min(attempt.intended for attempt in more.attempts) + time.time() - time.monotonic()
    report["first_request_s"] = round(first_request(site, "app3", step) - step, 1)
    failed = low.failed + more.failed
    report |= {"failed": len(failed), "p99_ms": {"low": low.quantile_ms(0.99), "more": more.quantile_ms(0.99)}}
    figures.keep("app by load", report)
    assert not failed, low.complaint() + more.complaint()
    assert ledger.check(site, low.accepted | more.accepted).faults == []
    health.wait_until_whole(site)


@pytest.mark.slow("five minutes", "stores")
def test_read_replicas_follow_what_is_read(site: Site) -> None:
    """One comes while much is read and goes afterwards; nobody who reads notices."""
    reads = Reads(site)
    with following(read_replicas(LOW_QUERIES)):
        with reads.running():
            watch.wait_for(lambda: settled(site, {"replica1": "present"}), HOST_SECONDS)
        watch.wait_for(lambda: settled(site, {}), HOST_SECONDS)
    assert not reads.failed, reads.failed[:5]


@pytest.mark.slow("up to 25 minutes", "hosts-replaced")
def test_a_dead_app_host_is_replaced(site: Site) -> None:
    """A dead added host is removed completely and replaced; a dead declared one has a substitute until it is back."""
    declared = {host.name for host in site.lab.hosts()}
    with following(app_hosts(least=3)):
        watch.wait_for(lambda: settled(site, {"app3": "present"}), HOST_SECONDS)
        site.lab.power_cut("app3")
        watch.wait_for(lambda: settled(site, {"app4": "present"}), HOST_SECONDS)
        assert not (site.lab.state / "volumes" / "app3").exists()
    with following(app_hosts()):
        watch.wait_for(lambda: settled(site, {}), HOST_SECONDS)
        site.lab.power_cut("app1")
        try:
            watch.wait_for(lambda: settled(site, {"app3": "present"}), HOST_SECONDS)
            watch.wait_for(lambda: [] if SERVICE in containers(site, "app3") else ["app3 runs nothing"])
            time.sleep(STAYS_SECONDS)
            assert added(site) == {"app3": "present"}
        finally:
            site.lab.power_on("app1")
        watch.wait_for(lambda: settled(site, {}), HOST_SECONDS)
    assert {host.name for host in site.lab.hosts()} == declared
    health.wait_until_whole(site)
