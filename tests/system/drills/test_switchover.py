"""What clients notice of a planned switchover if they keep their connections and repeat nothing, as Keycloak does."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from freehold.connect import playbooks
from tests.support import faults, health, people, watch
from tests.support.site import Site
from tests.system.drills.test_drills import LONG_SECONDS

pytestmark = pytest.mark.slow("a minute", "drills")

HELD_SECONDS = 20
MARK = "/run/test-switchover"
# After a reload, the connection stays in a process of the host proxy that checks no server.
IDLE_CLIENT = """
import pathlib, subprocess, time, psycopg2
line = psycopg2.connect(host="127.0.0.1", port=15432, user="keycloak", password={password!r}, sslmode="require")
line.autocommit = True
subprocess.run(["systemctl", "reload", "host-proxy"], check=True)
time.sleep(2)
mark = pathlib.Path({mark!r})
mark.touch()
while mark.exists():
    time.sleep(0.2)
try:
    with line.cursor() as cursor:
        cursor.execute("SELECT pg_is_in_recovery()")
        print("standby" if cursor.fetchone()[0] else "primary")
except psycopg2.OperationalError:
    print("closed")
"""


def test_no_connection_for_writes_stays_with_the_previous_primary(site: Site) -> None:
    health.wait_until_whole(site)
    primary = site.primary()
    host = next(one for one in site.groups["data"] if one != primary)
    secrets = yaml.safe_load((site.lab.state / "secrets.yml").read_text(encoding="utf-8"))
    program = IDLE_CLIENT.format(password=secrets["keycloak_database_password"], mark=MARK)
    with ThreadPoolExecutor(1) as pool:
        found = pool.submit(site.ask, host, "sudo python3 -", program, LONG_SECONDS)
        try:
            watch.wait_for(lambda: site.ask(host, f"test -e {MARK} || echo not connected").splitlines())
            faults.hand_over(site, host)
        finally:
            site.ask(host, f"sudo rm -f {MARK}")
        assert found.result() == "closed\n"


def test_held_logins_pass_if_the_controller_does_not_come_back(site: Site) -> None:
    user = people.new_user()
    with people.browser(site) as client:
        subject = people.sign_up(client, user)
    assert subject
    arguments = "state=all socket=/run/host-proxy/admin.sock port=8080"
    began = time.monotonic()
    held = playbooks.ask("lab", "identity", "freehold.platform.held_logins", arguments)
    assert [answer.get("ready") for answer in held.values()] == [True] * len(site.groups["identity"]), held
    with people.browser(site) as client:
        assert people.log_in(client, user) == subject
    assert time.monotonic() - began > HELD_SECONDS - 1
