"""A new image is rolled out while orders come in, and nobody notices."""

import json
import math
import re
import time
import uuid
from pathlib import Path

import pytest

from tests.support import deploys, edge, images, ledger, logs, panels
from tests.support.commands import freehold
from tests.support.orders import Load
from tests.support.site import Site

FEW = 20  # a second, where a deploy need not be seen to disturb many
SERVICES = "orders-api,orders-worker"
SKUS = ("DEPLOY-1", "DEPLOY-2")


# Shares of the requests for the host that tries an image first, in percent, and of how many it is judged.
TRIAL_PERCENTS = [20, 50]
TRIAL_REQUESTS = 150
LEAST_TRIAL_SECONDS = 10
TOO_SLOW = "responses took at most"
# Ready, and good for nothing else.
FAILING = """
import http.server

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.send_response(200 if self.path in ("/readyz", "/livez") else 500)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_GET

http.server.ThreadingHTTPServer(("", 8000), Handler).serve_forever()
"""


def deploy(image: str, archive: Path, **variables: object) -> None:
    """Run ansible/deploy.yml; raises AssertionError with its last words."""
    status, printed = deploys.run(SERVICES, image, archive, **variables)
    assert status == 0, deploys.complaint(printed)


def trial(rate: float) -> dict[str, object]:
    """Return the variables of a canary deploy that lasts long enough to judge an image at this request rate."""
    seconds = max(LEAST_TRIAL_SECONDS, math.ceil(TRIAL_REQUESTS / (rate * sum(TRIAL_PERCENTS) / 100)))
    return {"canary": True, "haproxy_canary_percents": TRIAL_PERCENTS, "haproxy_canary_seconds": seconds}


def deploy_with_trial(image: str, archive: Path, rate: float) -> None:
    """Deploy with a canary, and once more if it was too slow.

    The lab's hosts share the CPUs, so the busiest one can be slower than the others for a while, whatever its image.
    """
    status, printed = deploys.run(SERVICES, image, archive, **trial(rate))
    if status and TOO_SLOW in " ".join(printed.split()):
        print(deploys.complaint(printed))
        deploy(image, archive, **trial(rate))
    else:
        assert status == 0, deploys.complaint(printed)


def running(site: Site) -> dict[str, object]:
    """Return what runs on each app host, as the names of images."""
    return dict(site.ask_all(site.groups["app"], "sudo podman ps --format '{{.Image}}'"))


@pytest.mark.slow("three minutes", "drills")
def test_a_canary_fails_nothing(site: Site, rate: float, tmp_path: Path) -> None:
    """Every order gets a 202 and is processed once, during the canary phase and the rollout.

    Dashboards show the deploy, and `freehold history` shows how to go back. The lab keeps the new image, which has the
    same files as the old one.
    """
    ledger.stock_up(site, SKUS)
    archive = site.lab.state / "artifacts" / "orders.tar"
    other = tmp_path / "orders.tar"
    second = f"orders@{images.variant(archive, other, uuid.uuid4().hex)}"
    before = running(site)
    load = Load(site, SKUS, rate=rate, name="deploy")

    deployed: list[float] = []
    primary, psql = site.primary(), "sudo -u postgres psql --tuples-only --no-align"
    began = site.ask(primary, psql, "SELECT now()").strip()

    def events() -> None:
        deploy_with_trial(second, other, rate)
        deployed.append(time.monotonic())
        assert all(second.split(":")[1] in str(shown) for shown in running(site).values()), running(site)
        # Statements that were prepared before a migration would fail on these.
        older = f"SELECT pid FROM pg_stat_activity WHERE usename = 'orders' AND backend_start < '{began}'"  # noqa: S608
        assert site.ask(primary, psql, older).split() == []

    load.during(events)
    assert not load.failed, f"{load.complaint()}; the rollout ended at {deployed[0] - load.attempts[0].intended:.0f} s"
    assert ledger.check(site, load.accepted).faults == []
    found = ledger.outcome(site, load.name)
    assert found.settled == load.accepted
    assert not found.refused
    mark = panels.marks(panels.load()["overview"], panels.LOGS)["Deploys"]
    marked = [(line.labels["services"], line.labels["image"]) for line in logs.lines(site, mark)]
    assert marked[-1] == (SERVICES, second)
    told = freehold("history", "orders-api")
    assert f"orders-api runs {second}\n" in told
    (previous,) = re.findall(r" deploy orders-api orders@sha256:(\w{64})\n", told)
    assert previous in str(before)


@pytest.mark.slow("three minutes", "scaling")
def test_a_replica_that_was_away_while_a_deploy_came_comes_with_its_image(site: Site, tmp_path: Path) -> None:
    """The load had it go, and asks for it again."""
    first = json.loads((site.lab.state / "images.json").read_text(encoding="utf-8"))["orders"]
    archive = site.lab.state / "artifacts" / "orders.tar"
    other = tmp_path / "orders.tar"
    second = f"orders@{images.variant(archive, other, tmp_path.name)}"

    def scale(replicas: int) -> None:
        status, printed = deploys.scale(service="orders-api", replicas=replicas)
        assert status == 0, deploys.complaint(printed)

    scale(3)
    scale(2)
    deploy(second, other)
    try:
        scale(3)
        shown = " ".join(map(str, running(site).values())).split()
        # Three of the API and a worker on each of the hosts.
        assert len(shown) == 3 + len(site.groups["app"])
        assert all(second.split(":")[1] in image for image in shown), shown
    finally:
        scale(2)
        deploy(first, archive)


@pytest.mark.slow("two minutes", "drills")
def test_an_image_that_fails_requests_goes_back_by_itself(site: Site, tmp_path: Path) -> None:
    """The image reports that it is ready, so one host gets a share of the requests with it, and few of them fail.

    The other hosts never run it, and in the end all of them run the previous image.
    """
    ledger.stock_up(site, SKUS)
    before = running(site)
    archive = tmp_path / "failing.tar"
    source = site.lab.state / "artifacts" / "orders.tar"
    image = f"orders@{images.variant(source, archive, tmp_path.name, Cmd=['python3', '-c', FAILING])}"
    load = Load(site, SKUS, rate=FEW, name="canary")
    said: list[tuple[int, str]] = []

    def events() -> None:
        said.append(deploys.run("orders-api", image, archive, **trial(FEW)))

    load.during(events)
    ((status, printed),) = said
    assert status != 0, deploys.complaint(printed)
    assert "requests failed, on the others" in printed, deploys.complaint(printed)
    assert (running(site), edge.canaries(site)) == (before, [])
    # A fifth of the requests for the two seconds until the edge looks, which it then gives the host no more.
    assert {attempt.status for attempt in load.failed} <= {500}
    assert len(load.failed) <= FEW * 3
    assert ledger.check(site, load.accepted).faults == []
