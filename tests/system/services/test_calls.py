"""Services call each other, singletons run once in the cluster, and jobs once for each deploy."""

import json
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from threading import Event

import httpx
import pytest

from tests.support import deploys, faults, people, watch
from tests.support.commands import freehold
from tests.support.needs import asked
from tests.system.services.declared import PROGRAMS

pytestmark = pytest.mark.slow("two minutes", "kinds")

PROGRAM = {"calls.py": PROGRAMS / "calls.py"}
FAILOVER_SECONDS = 30
BEGAN = int(time.time())
AS_UNDER_DOCKER = {"confinement": "standard", "health": "/"}
CALLS = {"api": "hidden", "solo": "solo", "front": "front"}


def web(name):
    return {"port": 8000, "routes": [{"path": f"/{name}", "timeout_ms": 60_000}], "command": ["serve"]}


ENTRIES = {
    # It declares no port.
    "hidden": {"command": ["serve"]},
    "solo": {"command": ["beat"], "singleton": True},
    "setup": {"command": ["job"], "kind": "job", "calls": CALLS, "after": ["hidden"]},
    "front": {**web("front"), "singleton": True, "calls": CALLS, "after": ["setup"], **AS_UNDER_DOCKER},
    "caller": {**web("caller"), "calls": CALLS},
    "stranger": {**web("stranger"), "calls": {"api": "solo"}},
    "spare": {**web("spare"), "singleton": True},
}


def image(declared, version):
    entrypoint = ["env", f"VERSION={version}", "python3", "/calls.py"]
    return declared.image(f"calls-{version}", PROGRAM, Entrypoint=entrypoint, Cmd=[])


def deploy(declared, services, version, **variables):
    found = image(declared, version)
    return deploys.run(services, found["image"], Path(found["archive"]), **variables)


def declare(declared):
    shared = image(declared, "first") | {"memory_mb": 48}
    declared.entries |= {name: shared | entry for name, entry in ENTRIES.items()}


def ask(site, path):
    """Return status and text of a POST, which the edge never repeats."""
    try:
        with people.browser(site) as client:
            answer = client.post(path, timeout=70)
    except httpx.TransportError as error:
        return 0, repr(error)
    return answer.status_code, answer.text


def call(site, host, service, name, port):
    """Return who answers a call from a replica."""
    program = f"import socket; print(socket.create_connection(('{name}', {port}), 5).recv(200).decode())"
    return site.ask(host, f"sudo podman exec --interactive {service}-1 python3 - 2>&1 || true", program).strip()


def hosts_of(site, service):
    found = site.ask_all(site.groups["app"], f"sudo podman ps --quiet --filter 'name=^{service}-[1-9]$'")
    return [host for host, text in found.items() if isinstance(text, str) for _ in text.split()]


def printed(site, service, word):
    """Return the words of the lines that a service has printed on all hosts."""
    units = f"--since=@{BEGAN} --unit=svc-{service}@1 --unit=svc-{service}-pre-deploy"
    found = site.ask_all(site.groups["app"], f"sudo journalctl --output=cat {units}")
    assert all(isinstance(text, str) for text in found.values()), found
    return [line.split() for text in found.values() for line in text.splitlines() if line.startswith(word)]


def runs(site):
    """Return the first and the last moment of each run of the singleton worker, and check that none overlap."""
    found = {}
    for _, run, moment in printed(site, "solo", "beat "):
        found.setdefault(run, []).append(float(moment))
    spans = sorted((min(moments), max(moments)) for moments in found.values())
    assert [pair for pair in pairwise(spans) if pair[0][1] >= pair[1][0]] == []
    return spans


def last_pause(site):
    (_, ended), (began, _) = runs(site)[-2:]
    print(f"the worker paused for {began - ended:.1f} s")
    return began - ended


def lead_on(site, host):
    """The other hosts do not renew their locks for a while."""

    def elsewhere():
        return [name for name in ("solo", "front") if host not in hosts_of(site, name)]

    if elsewhere():
        with faults.stopped(site, set(site.groups["app"]) - {host}, "freehold-singletons"):
            watch.wait_for(elsewhere, pause=1)
    run_once(site)


def run_once(site):
    watch.wait_for(lambda: [name for name in ("solo", "front") if len(hosts_of(site, name)) != 1], pause=1)


@contextmanager
def requests_work(site, *paths):
    stop = Event()

    def repeat(path):
        answers = (ask(site, path) for _ in iter(lambda: stop.wait(0.2), True))
        return Counter((path, status, "" if status == 200 else text) for status, text in answers)

    with ThreadPoolExecutor() as pool:
        counted = [pool.submit(repeat, path) for path in paths]
        try:
            yield
        finally:
            stop.set()
    answers = sum((one.result() for one in counted), Counter())
    print(answers)
    assert set(answers) == {(path, 200, "") for path in paths}


def test_each_runs_as_often_as_its_entry_says(site):
    assert [len(hosts_of(site, name)) for name in ("solo", "front", "setup")] == [1, 1, 0]
    assert hosts_of(site, "hidden") == site.groups["app"]
    assert len(printed(site, "setup", "job reached")) <= 1  # none if an earlier test has left its record
    assert "wrong" not in freehold("status", "solo")
    shown = json.loads(freehold("status", "--json"))["singletons"]
    assert shown == {name: hosts_of(site, name) for name in ("solo", "front", "spare")}


def test_a_call_reaches_any_port_on_any_host_and_the_local_replica_first(site):
    (holder,) = hosts_of(site, "solo")
    for host in site.groups["app"]:
        assert call(site, host, "caller", "api", 3306).startswith(f"{host}-hidden-1")
        assert call(site, host, "caller", "solo", 3306).startswith(f"{holder}-solo-1")
        assert "-front-" in call(site, host, "caller", "front", 3306)
        # The same name is another service here.
        assert call(site, host, "stranger", "api", 3306).startswith(f"{holder}-solo-1")


def test_only_the_listed_services_are_reached(site):
    host = site.groups["app"][0]
    address = site.ask(host, "sudo podman exec caller-1 getent hosts api").split()[0]
    prefix, _, number = address.rsplit(".", 2)
    gateway = site.ask(host, "sudo podman network inspect svc-stranger --format '{{(index .Subnets 0).Gateway}}'")
    for target, port in ((address, 3306), (f"{prefix}.{number}.11", 3306), (gateway.strip(), 15400)):
        assert "-hidden-" not in (answer := call(site, host, "stranger", target, port))
        assert "Error" in answer
    rows = json.loads(freehold("access", "--json"))
    assert [(one["who"], one["name"]) for one in rows if one["may"] == "call" and one["who"] == "stranger"] == [
        ("stranger", "solo")
    ]


def test_a_deploy_fails_no_call_and_runs_the_job_once(site, declared):
    version = uuid.uuid4().hex
    before, jobs = len(runs(site)), len(printed(site, "setup", "job reached"))
    with requests_work(site, "/front", "/caller/api/3306", "/caller/solo/3306", "/caller/front/3306"):
        status, output = deploy(declared, "hidden,solo,setup,front", version)
    assert status == 0, deploys.complaint(output)
    for path in ("/front", "/caller/api/3306", "/caller/solo/3306"):
        assert ask(site, path)[1].endswith(version)
    assert len(printed(site, "setup", "job reached")) == jobs + 1
    assert (len(runs(site)), len(hosts_of(site, "front"))) == (before + 1, 1)


def test_an_image_that_fails_leaves_a_web_singleton_running(site, declared):
    with requests_work(site, "/front"):
        status, output = deploy(declared, "front", "broken", service_ready_seconds=10)
    assert status
    assert "All hosts have the previous image again" in " ".join(output.split())


def test_a_reloaded_edge_sends_no_request_to_a_host_without_the_singleton(site):
    with requests_work(site, *["/front"] * 4):
        for _ in range(5):
            site.ask(site.vip_holder(), "sudo systemctl reload haproxy && sleep 2")


def test_a_worker_is_killed_when_the_program_that_has_its_lock_hangs(site):
    (host,) = hosts_of(site, "solo")
    before = len(runs(site))
    site.ask(host, "sudo systemctl kill --kill-whom=main --signal=STOP freehold-singletons")
    watch.wait_for(lambda: [] if len(runs(site)) > before else ["it has not started again"])
    assert last_pause(site) < FAILOVER_SECONDS


def during_change(declared):
    """A service becomes a singleton, and another stops being one."""
    site = declared.site
    declared.entries["spare"]["singleton"], declared.entries["caller"]["singleton"] = False, True
    with requests_work(site, "/spare", "/caller/api/3306"):
        yield
        watch.wait_for(lambda: [] if len(found := hosts_of(site, "caller")) == 1 else found)
    assert hosts_of(site, "spare") == site.groups["app"]


def during_cut_off(declared, loss):
    """The worker is dead before it starts elsewhere."""
    lead_on(site := declared.site, loss.host)
    yield
    watch.wait_for(lambda: [] if set(hosts_of(site, "solo")) - {loss.host} else ["it has not moved"], pause=1)
    yield
    assert last_pause(site) < FAILOVER_SECONDS
    assert [len(hosts_of(site, name)) for name in ("solo", "front")] == [1, 1]


def during_drain(declared, host):
    site = declared.site
    with requests_work(site, "/front/solo/3306"):
        yield
        assert host not in hosts_of(site, "front") + hosts_of(site, "solo")
        yield
    assert runs(site)


def during_power_cut(declared, loss):
    site = declared.site
    with asked(site, "POST", "/front/solo/3306") as answers:
        yield
    print(f"the singletons answered after {loss.pause(answers):.1f} s")
    assert loss.pause(answers) < FAILOVER_SECONDS
    yield
    assert runs(site)
    assert [len(hosts_of(site, name)) for name in ("solo", "front")] == [1, 1]
