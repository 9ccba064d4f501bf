"""Four applications run from their Compose files, keep their data in a deploy, and come back after a power cut.

`-k wordpress` deploys only that one.
"""

import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import pairwise

import httpx
import pytest

from tests.support import health, watch
from tests.support.site import Site
from tests.system.applications.projects import FIRST, SECOND, Project, removed_afterwards
from tests.system.applications.users import USERS, Django

pytestmark = pytest.mark.slow("twenty-five minutes", "applications")

SECONDS = 180


@dataclass
class Application:
    """A project, and the texts that its user has stored."""

    project: Project
    texts: list[str] = field(default_factory=list)

    def use(self, patience: float = 0) -> None:
        """Wait until all services run the deployed release. Then store a text, and find it and all earlier ones.

        Without patience, storing must work at the first try.
        """
        user = USERS[self.project.name]

        def is_current(client: httpx.Client) -> None:
            assert user.releases(client) == {self.project.release}

        def store(client: httpx.Client) -> None:
            user.store(client, text := uuid.uuid4().hex)
            self.texts.append(text)

        def find(client: httpx.Client) -> None:
            for text in self.texts:
                user.find(client, text)

        self._repeat(is_current, SECONDS)
        self._repeat(store, patience)
        self._repeat(find, SECONDS)

    def _repeat(self, step: Callable[[httpx.Client], None], seconds: float) -> None:
        def complaints() -> list[str]:
            try:
                with self.project.browser() as client:
                    step(client)
            except (AssertionError, httpx.HTTPError) as error:
                if not seconds:
                    raise
                return [f"{self.project.name}: {step.__name__}: {error!r}"]
            return []

        watch.wait_for(complaints, seconds, pause=1)


@pytest.fixture(scope="module")
def applications(site: Site) -> Iterator[dict[str, Application]]:
    """Yield the applications. The first test of each deploys it."""
    with removed_afterwards(site, *USERS):
        yield {name: Application(Project(site, name)) for name in USERS}


def running(applications: dict[str, Application], name: str) -> Application:
    """Return an application, and skip the test if its first one has not passed."""
    if not applications[name].texts:
        pytest.skip(f"needs test_it_runs[{name}]")
    return applications[name]


@pytest.fixture(scope="module")
def power_cut(site: Site, applications: dict[str, Application]) -> dict[str, Future[float]]:
    """Cut the power of the host without a volume that has most replicas, and return when each application worked again.

    The host stays off until all of them work or have run out of time.
    """
    used = {name: one for name, one in applications.items() if one.texts}
    if not used:
        pytest.skip("needs test_it_runs")
    replicas: dict[str, list[str]] = {host: [] for host in site.groups["app"]}
    for name, one in used.items():
        for key, host in one.project.replicas():
            replicas[host].append(f"{name}-{key}")
    volumes = {host for one in used.values() for host in one.project.volume_hosts()}
    dead = max(sorted(replicas.keys() - volumes), key=lambda host: len(replicas[host]))
    print(f"{dead} loses its power. Replicas: {replicas}. Primary: {site.primary()}. Virtual IP: {site.vip_holder()}")

    def recovery(application: Application) -> float:
        application.use(SECONDS)
        return time.monotonic() - cut

    cut = site.lab.power_cut(dead)
    try:
        with ThreadPoolExecutor(len(used)) as pool:
            results = {name: pool.submit(recovery, one) for name, one in used.items()}
    finally:
        site.lab.power_on(dead)
    health.wait_until_whole(site)
    return results


@pytest.mark.parametrize("name", USERS)
def test_it_runs(applications: dict[str, Application], name: str) -> None:
    applications[name].project.deploy(FIRST)
    applications[name].use()


@pytest.mark.parametrize("name", USERS)
def test_a_deploy_keeps_its_data(applications: dict[str, Application], name: str) -> None:
    application = running(applications, name)
    application.project.deploy(SECOND)
    application.use()


@pytest.mark.parametrize("name", USERS)
def test_it_works_after_a_power_cut(
    applications: dict[str, Application], power_cut: dict[str, Future[float]], name: str
) -> None:
    application = running(applications, name)
    print(f"{name} worked {power_cut[name].result():.0f} s after the cut")
    application.use(SECONDS)  # with the host back
    assert set(Counter(key for key, _ in application.project.replicas()).values()) == {1}


@pytest.mark.parametrize("role", ["worker", "beat"])
def test_django_never_ran_two(applications: dict[str, Application], role: str) -> None:
    with running(applications, "django").project.browser() as client:
        runs = Django().runs(client, role)
    assert runs
    assert [(one, following) for one, following in pairwise(runs) if following.start <= one.end] == []
