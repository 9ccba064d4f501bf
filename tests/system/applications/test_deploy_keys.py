"""A CI job releases on the hosts themselves, through their SSH servers and sudo. The tests follow each other."""

import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from freehold.deploy import key_secret
from tests import ROOT
from tests.support import edge, watch
from tests.support.commands import freehold
from tests.support.needs import converge
from tests.system.applications.projects import DEPLOY_SECONDS, FIRST, Project
from tests.system.applications.test_releases import answers, asked, playbooks, run

pytestmark = pytest.mark.slow("eight minutes", "releases")


@pytest.fixture(scope="module")
def secret(hello: Project) -> str:
    return freehold("deploy-keys", "add", hello.name).strip()


def release(project: Project, secret: str, *options: str, status: int = 0) -> str:
    """Return what a job prints that knows no project and no inventory."""
    env = {name: value for name, value in os.environ.items() if name not in ("FREEHOLD_PROJECT", "FREEHOLD_INVENTORY")}
    env |= {key_secret.VARIABLE: secret, "PYTHONPATH": str(ROOT)}
    command, folder = [sys.executable, "-m", "freehold", "release", *options], project.folder
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, cwd=folder, env=env, timeout=DEPLOY_SECONDS
    )
    print(said := done.stdout + done.stderr)
    assert done.returncode == status, said
    return said


def test_a_job_releases_and_a_converge_keeps_its_image(hello: Project, secret: str) -> None:
    hello.prepare("from-ci")
    assert "Only " not in release(hello, secret), "each registry must take the image"
    assert json.loads(freehold("history", "hello-web", "--json"))["hello-web"]["changes"][-1]["by"] == "key:hello"
    assert converge() == set()
    assert answers(hello) == {"from-ci"}


def test_a_canary_keeps_an_image_that_fails_requests_on_one_host(hello: Project, secret: str) -> None:
    hello.prepare("fails-requests")
    with asked(hello, "/", "/pool"):
        said = release(hello, secret, "--canary", status=1)
    assert "requests failed, on the others 0 of" in said
    assert answers(hello) == {"from-ci"}
    assert edge.canaries(hello.site) == []


def test_a_leader_that_dies_during_a_canary_leaves_nothing_behind(hello: Project, secret: str) -> None:
    hello.prepare("never-judged")
    site = hello.site
    with ThreadPoolExecutor() as pool:
        job = pool.submit(release, hello, secret, "--canary", status=3)
        watch.wait_for(lambda: [] if ":5" in str(edge.canaries(site)) else ["the canary has no share"])
        leaders = site.ask_all(site.groups["app"], "pgrep --full 'releases[.]py lead' || true")
        ((host, number),) = ((host, str(found).strip()) for host, found in leaders.items() if str(found).strip())
        site.ask(host, f"sudo kill -KILL {number}")
        job.result()
    watch.wait_for(lambda: edge.canaries(site) + sorted(answers(hello) - {"from-ci"}))


def test_a_key_runs_only_its_commands(secret: str) -> None:
    with key_secret.Secret.of(secret).log_ins() as log_ins:
        for log_in in log_ins.values():
            for command, status in (("migrated", 0), ("turn", 0), ("id", 1)):
                done = subprocess.run([*log_in, command], input="", capture_output=True, text=True, check=False)
                assert (done.returncode, done.stdout) == (status, ""), done.stderr


def test_a_job_shows_the_log_of_a_replica_that_exits(hello: Project, secret: str) -> None:
    hello.prepare("exits")
    assert "KeyError: 'SIGNING_KEY'" in release(hello, secret, status=1)
    assert answers(hello) == {"from-ci"}


def test_the_controller_deploys_afterwards_and_revokes_the_key(hello: Project, secret: str) -> None:
    assert playbooks(run(*hello.prepare(FIRST))) == set()
    assert answers(hello) == {FIRST}
    freehold("deploy-keys", "revoke", hello.name)
    assert "It refuses the key." in release(hello, secret, status=3)
