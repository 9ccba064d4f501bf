"""An ordinary image gets secrets, one-off commands and schedules."""

import subprocess
import sys
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from freehold.inventory.vault import Vault
from freehold.state.secret_versions import VARIABLE
from tests import ROOT
from tests.support import faults, logs, people, watch
from tests.support.commands import freehold
from tests.support.needs import Loss, asked, eventually, inside
from tests.support.site import Site
from tests.system.services.declared import Declared

pytestmark = pytest.mark.slow("four minutes", "kinds")

NAME, NIGHTLY, SECONDS = "desk", "nightly", 900
ODD = """ {{ 7 * 6 }} $HOME %h "a" 'b' \\n #é """
KEY = "-----BEGIN-----\nabc\n-----END-----\n"
CONNECT = "import os, psycopg, time; c = psycopg.connect(os.environ['DATABASE_URL'], autocommit=True)"
SERVE = "mkdir /srv/desk && printf Hello >/srv/desk/index.html && exec python3 -m http.server 80 --directory /srv"
# What confines a container, as its own process sees it.
CONFINEMENT = (
    "grep -E '^(Cap|NoNewPrivs|Seccomp:|Groups|Uid)' /proc/1/status; cat /proc/self/gid_map; "
    "awk '{print $2, substr($4, 1, 2)}' /proc/mounts | sort"
)
RARELY = "0 0 29 2 *"


def sql(statement: str, then: str = "") -> list[str]:
    return ["python3", "-c", f"{CONNECT}; r = c.execute({statement!r}); {then}"]


def declare(declared: Declared) -> None:
    image = declared.image(NAME) | {"memory_mb": 64}
    tables = "CREATE TABLE IF NOT EXISTS runs (name text, at timestamptz DEFAULT now())"
    web: dict[str, object] = {
        **image,
        "port": 80,
        "drain_seconds": 1,
        "entrypoint": ["env", "ENTERED=yes"],
        "command": ["sh", "-c", SERVE],
        "writable": ["/srv", "/var/lib/dpkg"],
        "routes": [{"path": "/desk/"}],
        "needs": {"postgres": {}},
        "aliases": {"postgres": ["db"]},
        "settings": {"PGUSER": "{needs.postgres.user}", "PGPASSWORD": "{needs.postgres.password}"},
        "pre_deploy": sql(tables),
    }
    schedules = [
        {"name": "tick", "cron": "* * * * *", "command": sql("INSERT INTO runs VALUES ('tick')", "print('ticked')")},
        {"name": "long", "cron": "* * * * *", "command": sql("INSERT INTO runs VALUES ('long')", "time.sleep(70)")},
        {"name": "hangs", "cron": RARELY, "command": ["sleep", "600"], "timeout_seconds": 3},
        {"name": "picky", "cron": RARELY, "command": sql("TABLE mood"), "retries": 1, "timezone": "Asia/Tokyo"},
    ]
    only = {"replicas": 0, "drain_seconds": 1, "needs": {"postgres": {"name": NAME}}}
    declared.entries |= {NAME: web, NIGHTLY: {**image, **only, "schedules": schedules}}
    declared.write()
    declared.stack.callback(lambda: Vault(declared.site.inventory).change({VARIABLE: None}))
    freehold("secrets", "set", NAME, "API_KEY", "--later", stdin=f"{ODD}\n")
    freehold("secrets", "set", NAME, "SIGNING_KEY", "--later", stdin=KEY)


def outcome(site: Site, command: str, *words: str) -> subprocess.CompletedProcess[str]:
    line = [sys.executable, "-m", "freehold", command, f"--inventory={site.inventory}", *words]
    return subprocess.run(line, input="", capture_output=True, text=True, check=False, cwd=ROOT, timeout=SECONDS)


def minutes(site: Site, name: str) -> list[int]:
    """Return the minute in which each run of a schedule began."""
    rows = site.sql("SELECT name, floor(extract(epoch FROM at) / 60) FROM runs ORDER BY at", NAME)
    return [int(minute) for schedule, minute in rows if schedule == name]


def test_an_image_keeps_its_port_folders_and_names(site: Site) -> None:
    with people.browser(site) as client:
        eventually(client, "/desk/", "Hello")
    assert inside(site, NAME, "print(b'ENTERED=yes' in open('/proc/1/environ', 'rb').read())") == "True"
    assert "status" in inside(site, NAME, "open('/var/lib/dpkg/new', 'w'); print(os.listdir('/var/lib/dpkg'))")
    assert inside(site, NAME, "import psycopg; print(psycopg.connect(host='db').info.dbname)") == NAME


def test_a_secret_arrives_as_written_and_only_at_its_service(site: Site) -> None:
    read = "print([os.environ['API_KEY'], *(open(f'/run/secrets/{n}_KEY').read() for n in ('API', 'SIGNING'))])"
    assert inside(site, NAME, read) == str([ODD, ODD, KEY])
    other = freehold("run", NIGHTLY, "--", "sh", "-c", "env; ls /run/secrets")
    assert "DATABASE_URL" in other
    assert "API_KEY" not in other
    assert "so does its `needs`" in outcome(site, "secrets", "rotate", NAME, "DATABASE_URL", "--later").stderr
    assert "DATABASE_URL" not in freehold("secrets", "list")
    assert freehold("secrets", "show", NAME, "SIGNING_KEY") == KEY

    def missing() -> list[str]:
        found = [
            logs.lines(site, f'"{event} service={NAME} secret=SIGNING_KEY version=1"')
            for event in ("delivered", "shown")
        ]
        delivered, shown = ({line.labels["host"] for line in lines} for lines in found)
        return [] if delivered == set(site.groups["app"]) and shown else [str(found)]

    watch.wait_for(missing)


def test_a_command_is_the_owner_and_confined_like_a_replica(site: Site) -> None:
    assert freehold("run", NAME, "--", *sql("SELECT user", "print(*r.fetchone())")) == f"{NAME}_owner\n"
    assert freehold("run", NAME, "--", "sh", "-c", 'cat; printf %s "$ENTERED$0"', ODD, stdin="in") == f"inyes{ODD}"
    assert outcome(site, "run", NAME, "--", "sh", "-c", "exit 7").returncode == 7
    with ThreadPoolExecutor() as pool:
        words = (NAME, "--", "sh", "-c", f"sleep 5; {CONFINEMENT}")
        first, second, replica = pool.map(lambda command: freehold(command, *words), ("run", "run", "shell"))
    assert first == second == replica


def test_a_failed_schedule_is_retried_and_reported_until_it_works(site: Site) -> None:
    def reported(*names: str) -> None:
        def others() -> list[str]:
            failed = {one["metric"]["schedule"] for one in watch.query(site, "freehold_schedule_failed == 1")}
            return sorted(failed & {"picky", "hangs"} ^ set(names))

        watch.wait_for(others)

    site.sql("DROP TABLE IF EXISTS mood", NAME)
    failed = outcome(site, "run", NIGHTLY, "--schedule=picky")
    assert (failed.returncode, failed.stderr.count("failed with status 1")) == (1, 2), failed.stderr
    assert "timed out" in outcome(site, "run", NIGHTLY, "--schedule=hangs").stderr
    assert "hangs" not in str(site.ask_all(site.groups["app"], "sudo podman ps --all"))
    assert f"wrong: the schedule picky of {NIGHTLY} has failed" in outcome(site, "status", NIGHTLY).stdout
    reported("picky", "hangs")
    overall = outcome(site, "status")
    assert (overall.returncode, f"wrong: the schedule picky of {NIGHTLY} has failed" in overall.stdout) == (1, True)
    freehold("run", NIGHTLY, "--", *sql("CREATE TABLE mood ()"))
    freehold("run", NIGHTLY, "--schedule=picky")
    reported("hangs")


def test_a_new_secret_fails_no_request(site: Site) -> None:
    value = uuid.uuid4().hex
    freehold("secrets", "unset", NAME, "SIGNING_KEY", "--later")
    with asked(site, "GET", "/desk/", "Hello") as answers:
        freehold("secrets", "set", NAME, "API_KEY", stdin=value, seconds=SECONDS)
    print(f"new secret: {sum(not one.is_right for one in answers)} of {len(answers)} requests failed")
    assert {one.is_right for one in answers} == {True}
    said = site.ask_all(site.groups["app"], f"sudo podman exec {NAME}-1 printenv API_KEY")
    assert set(said.values()) == {f"{value}\n"}
    assert "SIGNING_KEY" not in inside(site, NAME, "print(os.listdir('/run/secrets'))")


def test_a_schedule_runs_once_each_time_and_never_next_to_itself(site: Site, declared: Declared) -> None:
    watch.wait_for(lambda: [] if len(minutes(site, "long")) > 1 else ["the second run has not begun"])
    # Like timers that fire late.
    site.ask_all(site.groups["app"], f"sudo systemctl start --wait svc-{NIGHTLY}.tick svc-{NIGHTLY}.picky")
    assert "not one of its times" in site.ask(site.groups["app"][0], f"sudo journalctl -I -u svc-{NIGHTLY}.picky")
    for name, step in (("tick", 1), ("long", 2)):
        found = [one for one in minutes(site, name) if one > declared.began // 60][-5:]
        assert found == list(range(found[0], found[-1] + 1, step))
    assert "ticked" in freehold("logs", f"{NIGHTLY}.tick")
    assert logs.lines(site, f"service:={NIGHTLY} ticked")


def during_change(declared: Declared) -> Iterator[None]:
    """The page that users open becomes the health check. The schedule that has failed leaves."""
    declared.entries[NAME]["health"] = "/desk/"
    del declared.entries[NIGHTLY]["schedules"][2:]
    with asked(declared.site, "GET", "/desk/", "Hello") as answers:
        yield
    assert {one.is_right for one in answers} == {True}
    watch.wait_for(lambda: [text] if "wrong" in (text := outcome(declared.site, "status", NIGHTLY).stdout) else [])


def during_power_cut(declared: Declared, loss: Loss) -> Iterator[None]:
    """Other hosts take over, also the schedule that the dead one was running."""
    site, running = declared.site, "sudo podman ps --format '{{.Names}}'"
    with faults.stopped(site, set(site.groups["app"]) - {loss.host}, f"svc-{NIGHTLY}.long.timer"):
        watch.wait_for(lambda: [] if f"{NIGHTLY}.long" in site.ask(loss.host, running) else ["it does not run"])
    yield
    cut = (time.time() - time.monotonic() + loss.cut) // 60
    watch.wait_for(lambda: [name for name in ("tick", "long") if minutes(site, name)[-1] <= cut])
    yield
    ticks = minutes(site, "tick")
    assert len(ticks) == len(set(ticks))
    assert f"svc-{NIGHTLY}.tick" in site.ask(loss.host, "systemctl list-timers")
