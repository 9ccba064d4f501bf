"""A deploy touches only its services, and a failure stays with them. The tests follow each other."""

import re
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import httpx
import pytest

from freehold.compose import record
from freehold.inventory.vault import Vault
from tests import ROOT
from tests.support import health, watch
from tests.support.commands import line
from tests.support.needs import converge
from tests.support.site import Site
from tests.system.applications.projects import DEPLOY_SECONDS, FIRST, Project

pytestmark = pytest.mark.slow("half an hour", "releases")

PLAYBOOKS = {"validate", "site", "deploy"}


def run(*words: str, status: int = 0) -> str:
    """Return all that a command has printed."""
    done = subprocess.run(line(*words), capture_output=True, text=True, check=False, cwd=ROOT, timeout=DEPLOY_SECONDS)
    print(said := done.stdout + done.stderr)
    assert done.returncode == status, said
    return said


def playbooks(said: str) -> set[str]:
    return PLAYBOOKS.intersection(re.findall(r"(?m)^start  (\w+)$", said))


def roles(site: Site) -> set[str]:
    """Return the roles that the last run of site.yml has used."""
    log = (site.lab.state / "log/site.log").read_text("utf-8").rpartition("PLAY [Wait for other operators]")[2]
    return set(re.findall(r"(?m)^TASK \[(\w+) : ", log)) - {"topology"}


def answers(project: Project) -> set[str]:
    """Return the release in each running replica."""
    ask = (
        f"for one in $(sudo podman ps --format '{{{{.Names}}}}' | grep ^{project.name}-); do "
        "sudo podman exec $one grep ^RELEASE /hello.py; done"
    )
    hosts = [host for host in project.site.groups["app"] if project.site.lab.host(host).running]
    return {release for host in hosts for release in re.findall(r'"(.*)"', project.site.ask(host, f"{ask}; true"))}


def containers(site: Site, name: str) -> set[str]:
    shown = site.ask_all(site.groups["app"], f"sudo podman ps --quiet --filter name=^{name}")
    return {one for text in shown.values() for one in str(text).split()}


def stored(site: Site) -> object:
    """Return the entries and the secrets of the inventory."""
    return record.read(record.file_of(site.inventory)), Vault(site.inventory).values


def with_token(project: Project, release: str, token: str) -> list[str]:
    words, file = project.prepare(release), project.folder / "compose.yaml"
    file.write_text(file.read_text("utf-8").replace("API_TOKEN: first", f"API_TOKEN: {token}"), "utf-8")
    return words


@contextmanager
def asked(project: Project, *paths: str) -> Iterator[Counter[str]]:
    """Ask for each path twenty times a second, and count the answers."""
    seen: Counter[str] = Counter()
    ended = threading.Event()

    def ask(path: str) -> None:
        with project.browser() as client:
            while not ended.wait(0.05):
                try:
                    seen[client.get(path).raise_for_status().text] += 1
                except httpx.HTTPError as error:
                    seen[f"{time.strftime('%T')} {path} {error!r}"] += 1

    with ThreadPoolExecutor() as pool:
        asking = [pool.submit(ask, path) for path in paths]
        try:
            yield seen
        finally:
            ended.set()
    for one in asking:
        one.result()


def test_a_changed_line_needs_no_playbook_and_fails_no_request(hello: Project) -> None:
    others, since = containers(hello.site, "orders"), int(time.time())
    with asked(hello, "/", "/pool") as seen:
        said = run(*hello.prepare("second"))
    assert seen.keys() == {f"{release} {token}" for release in (FIRST, "second") for token in ("first", "none")}
    assert (playbooks(said), answers(hello), containers(hello.site, "orders")) == (set(), {"second"}, others)
    assert f"\nhttps://{hello.domain}/\n" in said
    assert 0 <= sum(map(float, re.findall(r"sent ([\d.]+) MB", said) or ["inf"])) < 5
    # Each host had a stand-in, and has only its regular replica again.
    for host in hello.site.groups["app"]:
        log = hello.site.ask(host, f"sudo journalctl --unit=svc-hello-pool@2 --since=@{since} --output=cat")
        assert "Started svc-hello-pool@2" in log
        assert hello.site.ask(host, "sudo podman ps --format '{{.Names}}' | grep hello-pool") == "hello-pool-1\n"


def test_an_image_that_exits_changes_nothing_and_says_why(hello: Project) -> None:
    before = stored(hello.site), containers(hello.site, "hello")
    with asked(hello, "/", "/pool") as seen:
        said = run(*hello.prepare("exits"), status=1)
    assert "KeyError: 'SIGNING_KEY'" in said
    assert "Likely cause: A variable is not set." in said
    assert (stored(hello.site), containers(hello.site, "hello")) == before
    assert (set(seen), answers(hello)) == ({"second first", "second none"}, {"second"})


def test_a_changed_secret_runs_only_the_role_of_services(hello: Project) -> None:
    pool = containers(hello.site, "hello-pool")
    assert playbooks(run(*with_token(hello, "second", "next"))) == {"validate", "site"}
    assert roles(hello.site) == {"service"}
    with hello.browser() as client:
        assert (client.get("/").text, containers(hello.site, "hello-pool")) == ("second next", pool)


def test_a_route_and_a_need_run_only_their_roles_and_a_converge_then_changes_nothing(hello: Project) -> None:
    words, file = with_token(hello, "second", "next"), hello.folder / "compose.yaml"
    edge = {"service", "host_proxy", "haproxy", "edge_cache", "prometheus"}
    for old, new, expected in (
        ("{path: /pool}", "{path: /pool}, {path: /more}", edge),
        ("{port: 8000,", "{needs: {postgres: {}}, port: 8000,", edge | {"firewall", "patroni", "pgbouncer"}),
    ):
        file.write_text(file.read_text("utf-8").replace(old, new), "utf-8")
        run(*words)
        assert roles(hello.site) == expected
    with hello.browser() as client:
        assert client.get("/more").text == "second none"
    assert converge() == set()
    run(*with_token(hello, "second", "next"))


def test_a_secret_that_breaks_the_service_leaves_the_vault(hello: Project) -> None:
    before = stored(hello.site)
    with asked(hello, "/") as seen:
        run(*with_token(hello, "second", "wrong"), status=1)
    assert (stored(hello.site), set(seen)) == (before, {"second next"})


def test_a_late_crash_on_one_host_takes_all_hosts_back(hello: Project) -> None:
    said = run(*with_token(hello, "crashes-on-one-host", "next"), status=1)
    assert "the eighth second" in said
    assert "All hosts have the previous image again." in said
    assert answers(hello) == {"second"}


def test_the_hosts_finish_a_release_without_the_laptop(hello: Project) -> None:
    words = line(*with_token(hello, "third", "next"))
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, cwd=ROOT) as deploy:
        assert deploy.stderr
        assert any(one.startswith("start  start ") for one in deploy.stderr)
        # Its SSH client, and then the command.
        subprocess.run(["pkill", "-KILL", "--parent", str(deploy.pid)], check=True)
        deploy.kill()
    image = record.read(record.file_of(hello.site.inventory))["hello"][0]["image"]
    watch.wait_for(lambda: [] if f"hello-pool runs {image}" in run("history", "hello-pool") else ["old"], 180, pause=5)
    assert answers(hello) == {"third"}


def test_rollback_and_restart_fail_no_request(hello: Project) -> None:
    with asked(hello, "/", "/pool") as seen:
        assert playbooks(run("rollback", "hello")) == set()
        web, pool = (containers(hello.site, name) for name in ("hello-web", "hello-pool"))
        run("restart", "hello-web")
    assert {text.split()[0] for text in seen} == {"third", "second"}
    assert (answers(hello), containers(hello.site, "hello-pool")) == ({"second"}, pool)
    assert not web & containers(hello.site, "hello-web")


def test_a_stopped_project_stays_stopped_until_it_is_started(hello: Project) -> None:
    site = hello.site
    assert playbooks(run("stop", "hello")) == set()
    # As after a reboot.
    site.ask_all(site.groups["app"], "sudo systemctl start svc-hello-pool@1")
    assert "hello-web is stopped. To start it" in run("converge")
    with hello.browser() as client:
        assert (client.get("/pool").status_code, containers(site, "hello")) == (503, set())
    assert re.search(r"(?m)^hello-web .* stopped", run("status"))
    assert playbooks(run("start", "hello")) == set()
    with hello.browser() as client:
        assert [client.get(path).text for path in ("/", "/pool")] == ["second next", "second none"]
    assert len(containers(site, "hello")) == len(site.groups["app"]) + 1


def test_a_failed_first_deploy_leaves_no_entry(hello: Project) -> None:
    other, before = Project(hello.site, "other"), stored(hello.site)
    since = int(time.time())
    assert "KeyError: 'SIGNING_KEY'" in run(*other.prepare("exits"), status=1)
    assert (stored(hello.site), other.replicas()) == (before, [])
    # The hosts have stopped it themselves, before the playbook that removes it.
    ask = f"sudo journalctl --unit=freehold-releases --since=@{since} | grep -c 'other-web: stopped other-web$'"
    assert set(hello.site.ask_all(hello.site.groups["app"], ask).values()) == {"1\n"}


def test_a_job_waits_until_a_service_is_healthy_also_after_a_failed_first_deploy(hello: Project) -> None:
    project = Project(hello.site, "awaited")
    assert "the job fails" in run(*project.prepare("fails"), status=1)
    run(*project.prepare(FIRST))
    assert [key for key, _ in project.replicas()] == ["store"]


def test_two_deploys_run_at_once(hello: Project) -> None:
    other, since = Project(hello.site, "other"), int(time.time())
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda words: run(*words), [other.prepare("fourth"), with_token(hello, "fourth", "next")]))
    assert answers(hello) == answers(other) == {"fourth"}
    # The playbook of the first deploy has not put the previous image of the second back.
    ask = f"sudo journalctl --unit=freehold-releases --since=@{since} | grep -c 'hello-pool: replaced'"
    assert set(hello.site.ask_all(hello.site.groups["app"], ask).values()) == {"1\n"}


def test_a_broken_service_stops_no_converge_and_no_other_deploy(hello: Project) -> None:
    other, file = Project(hello.site, "other"), record.file_of(hello.site.inventory)
    (entry,), (web, *pool) = (record.read(file)[name] for name in ("other", "hello"))
    entries = [{**one, "settings": {"MARK": "applied"}} for one in (web, *pool)]
    # The program of a worker has no old replica that could go on.
    broken = {**entry, "name": "other-worker", "routes": [], "calls": {}, "settings": {"API_TOKEN": "wrong"}}
    with record.changed(file, "other", [entry, broken], {}), record.changed(file, "hello", entries, {}):
        pass
    said = run("converge", status=1)
    assert "Everything else is done, but these services have failed: other-worker." in said
    for host in hello.site.groups["app"]:
        assert hello.site.ask(host, "sudo podman exec hello-pool-1 printenv MARK").strip() == "applied"
    assert "failed: other-worker." in run(*with_token(hello, "fifth", "next"), status=1)
    assert answers(hello) == {"fifth"}
    run(*other.prepare("fourth"))


def test_a_broken_and_a_stopped_service_hold_up_no_update(hello: Project) -> None:
    """`drain` and `resume` are the update of one host, without packages."""
    site, settings = hello.site, "/etc/freehold/services/hello-pool/settings.env"
    host = min(site.groups["app"], key=lambda host: host in {site.primary(), site.vip_holder()})
    run("stop", "hello-web")
    breaks = f"echo API_TOKEN=wrong | sudo tee -a {settings} && sudo systemctl restart svc-hello-pool@1; true"
    site.ask_all(site.groups["app"], breaks)
    for words in (["drain", host], ["resume"]):
        said = run(*words, status=1)
        assert "Everything else is done, but these services have failed: hello-pool." in said
        assert "hello-web is stopped. To start it" in said
    site.ask_all(site.groups["app"], f"sudo sed -i /API_TOKEN=wrong/d {settings}")
    run("start", "hello")
    health.wait_until_whole(site)


def test_a_host_that_was_down_follows_when_it_is_back(hello: Project) -> None:
    site = hello.site
    busy = {site.primary(), site.vip_holder()}
    dead = min(site.groups["app"], key=lambda host: host in busy)
    site.lab.power_cut(dead)
    try:
        said = run(*with_token(hello, "sixth", "next"))
        assert answers(hello) == {"sixth"}
    finally:
        site.lab.power_on(dead)
    assert re.search(f"{dead} .* will follow", said)
    health.wait_until_whole(site)
    watch.wait_for(lambda: sorted(answers(hello) - {"sixth"}), 120, pause=2)
    assert ("pool", dead) in hello.replicas()
