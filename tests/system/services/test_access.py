"""Services and people can use what `freehold access` lists, and nothing else."""

import html
import json
import re
import subprocess
import uuid
from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

import httpx
import pytest
from botocore.exceptions import ClientError

from freehold.connect import playbooks
from tests import ROOT
from tests.support import buckets, deploys, people
from tests.support.commands import freehold
from tests.support.needs import deletes
from tests.support.second_factor import Authenticator
from tests.support.site import PATIENCE_SECONDS, Site
from tests.system.services.declared import PROGRAMS, Declared

pytestmark = pytest.mark.slow("three minutes", "needs")

PROGRAM = PROGRAMS / "access.py"
NEEDS = {"postgres": {"connections": 2}, "rabbitmq": {}, "bucket": {}, "valkey": {"cluster": True}}
SERVICES: dict[str, dict[str, object]] = {
    "first": {"needs": NEEDS, "secrets": ["first_key"]},
    "second": {"needs": NEEDS | {"rabbitmq": {"name": "first"}}},
    "cached": {"needs": {"valkey": {"cluster": True}}},
    "bare": {"schedules": [{"name": "greet", "cron": "0 0 29 2 *", "command": ["echo", "Hello"]}]},
}
ROLES = {"ada": "administer", "ivy": "administer", "otto": "operate", "rea": "read"}
DOMAIN = f"{uuid.uuid4().hex}.example.org"
PAGE, SEARCH, REFUSED = "/select/vmui/", "/select/logsql/query?query=*&limit=1", 255
PHONES: defaultdict[str, Authenticator] = defaultdict(Authenticator)


@dataclass(frozen=True)
class Team:
    """The operators, with their SSH keys in a folder."""

    declared: Declared

    @property
    def folder(self) -> Path:
        return self.declared.folder

    def operators(self, roles: dict[str, str]) -> list[dict[str, str]]:
        for key in (self.folder / name for name in roles if not (self.folder / name).exists()):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        return [
            {
                "name": name,
                "role": role,
                "email": f"{name}@{DOMAIN}",
                "ssh_keys": (self.folder / f"{name}.pub").read_text(),
            }
            for name, role in roles.items()
        ]

    def choose(self, roles: dict[str, str]) -> None:
        self.declared.variables["topology_operators"] = self.operators(roles)

    def as_ada(self) -> list[str]:
        return ["-e", f"ansible_user=ada ansible_ssh_private_key_file={self.folder}/ada"]

    def login(self, name: str, host: str = "") -> list[str]:
        options = ["-oBatchMode=yes", "-oStrictHostKeyChecking=accept-new", f"-oUserKnownHostsFile={self.folder}/known"]
        site = self.declared.site
        address = site.addresses[host or site.groups["app"][0]]
        return ["ssh", "-Fnone", f"-i{self.folder / name}", *options, f"{name}@{address}"]

    def ssh(self, name: str, *words: str, host: str = "") -> subprocess.CompletedProcess[str]:
        command = [*self.login(name, host), *words]
        return subprocess.run(command, input="", capture_output=True, text=True, check=False, timeout=PATIENCE_SECONDS)


def declare(declared: Declared) -> None:
    image = declared.image("probe") | {"replicas": 0}
    declared.entries |= {name: image | entry for name, entry in SERVICES.items()}
    declared.variables["first_key"] = DOMAIN
    Team(declared).choose(ROLES)


@pytest.fixture
def team(declared: Declared) -> Team:
    return Team(declared)


def listed(who: str, *kinds: str) -> set[tuple[str, str]]:
    rows = json.loads(freehold("access", "--json"))
    return {(row["kind"], row["name"]) for row in rows if row["kind"] in kinds and who in ("", row["who"])}


def usable(service: str, things: set[tuple[str, str]]) -> set[tuple[str, str]]:
    printed = freehold("run", service, "--", "python3", "-c", PROGRAM.read_text(), stdin=json.dumps(list(things)))
    print([one for one in json.loads(printed) if one[0] not in ("port", "secret")])
    return {(kind, name) for kind, name, error in json.loads(printed) if not error}


@pytest.mark.parametrize("service", ["first", "second"])
def test_credentials_open_only_what_is_listed(site: Site, service: str) -> None:
    kinds = ("database", "queues", "valkey", "secret")
    existing = {("database", name) for (name,) in site.sql("SELECT datname FROM pg_database")}
    things = listed("", *kinds) | existing | {("database", "pgbouncer"), ("queues", "/")}
    assert usable(service, things) == listed(service, *kinds)


@pytest.mark.parametrize("service", ["first", "bare"])
def test_the_firewall_opens_only_what_is_listed(site: Site, service: str) -> None:
    """It tries every port on which a host listens, and the gateways of all services."""
    endpoints = next(iter(playbooks.variables(site.inventory, "all", "topology_endpoints").values()))[
        "topology_endpoints"
    ]
    gateway = f"10.89.{playbooks.services(site.inventory)[service]['number']}.1"
    things = set()
    for host, address in site.addresses.items():
        for bound, port in re.findall(r"^LISTEN +\d+ +\d+ +(\S+):(\d+)", site.ask(host, "ss -ltn"), re.MULTILINE):
            things |= {("port", f"{one}:{port}") for one in (gateway, bound if bound.startswith("10.89.") else address)}
    allowed = {
        ("port", f"{address}:{port}")
        for _, name in listed(service, "network")
        for address in ([gateway] if endpoints[name].get("gateway") else site.addresses.values())
        for port in endpoints[name]["ports"]
    }
    assert len(things) > 100
    assert usable(service, things) == allowed


def test_a_key_opens_only_its_bucket() -> None:
    given = dict(line.split("=", 1) for line in freehold("run", "first", "env").splitlines() if "ACCESS_KEY" in line)
    assert listed("first", "bucket") == {("bucket", "first")}
    with closing(buckets.client(buckets.access("second") | given)) as s3:
        s3.put_object(Bucket="first", Key="mine", Body=b"")
        for other in ("second", "pictures"):
            with pytest.raises(ClientError, match=r"NoSuchBucket|AccessDenied"):
                s3.put_object(Bucket=other, Key="mine", Body=b"")


def test_each_role_has_its_commands_on_the_hosts(site: Site, team: Team) -> None:
    for host in site.addresses:
        assert team.ssh("ada", "sudo whoami", host=host).stdout == "root\n"
        assert "patroni.service" in team.ssh("rea", "status", host=host).stdout
    assert "active (running)" in team.ssh("rea", "status orders-api").stdout
    assert len(team.ssh("rea", "logs etcd 3").stdout.splitlines()) == 3
    for command in ("", "id", "status; id", "logs --rotate", "status $(id)", "restart orders-worker", "run bare greet"):
        assert "The role read allows" in team.ssh("rea", command).stderr
    assert team.ssh("otto", "run bare greet").stdout == "Hello\n"
    assert "no service etcd" in team.ssh("otto", "restart etcd").stderr
    assert "administratively prohibited" in team.ssh("otto", "-W127.0.0.1:22").stderr
    host, started = site.groups["app"][0], "systemctl show -P InvocationID svc-orders-worker@1"
    before = site.ask(host, started)
    team.ssh("otto", "restart orders-worker").check_returncode()
    assert site.ask(host, started) != before
    assert re.search("otto .*restart orders-worker", site.ask(host, "sudo journalctl --identifier=sudo --lines=100"))


def searches(client: httpx.Client, name: str, password: str) -> bool:
    """Fill in Keycloak's forms, and return whether the browser can then search the logs."""
    fields = {"username": f"{name}@{DOMAIN}", "email": f"{name}@{DOMAIN}", "firstName": "A", "lastName": "B"}
    fields |= {"password": password, "password-new": people.PASSWORD, "password-confirm": people.PASSWORD}
    page, sent = client.get(PAGE, follow_redirects=True), set()
    while (form := re.search(r'<form(?=[^>]* id="([^"]+)")[^>]* action="([^"]+)"', page.text)) and form[1] not in sent:
        sent.add(form[1])
        data = {key: value for key, value in fields.items() if f'name="{key}"' in page.text}
        data |= PHONES[name].fields(page.text)
        page = client.post(html.unescape(form[2]), data=data, follow_redirects=True)
    return client.get(SEARCH, follow_redirects=True).is_success


def test_an_invitation_works_once_and_opens_the_logs(site: Site) -> None:
    temporary = freehold("invite", "rea").strip()
    for password, works in ((temporary, True), (temporary, False), (people.PASSWORD, True)):
        with people.browser(site) as client:
            assert searches(client, "rea", password) == works


def test_an_administrator_cannot_lock_themselves_out(team: Team) -> None:
    (ada,), (rea,) = (team.operators({name: "administer"}) for name in ("ada", "rea"))
    for operators, message in (
        ([], "lock yourself out"),
        (team.operators(ROLES | {"admin": "read"}), "another account called admin"),
        ([ada | {"ssh_keys": rea["ssh_keys"]}], "Add your new key"),
    ):
        printed = deploys.converge(*team.as_ada(), "-e", json.dumps({"topology_operators": operators}))[2]
        assert message in " ".join(printed.split())


def test_a_person_leaves_with_their_line_and_a_stranger_gets_no_role(site: Site, team: Team) -> None:
    team.choose({"ada": "administer", "ivy": "read", "eve": "read"})
    team.declared.write()
    stay = [*team.login("ivy"), "echo kept | tee note; sleep 900"]
    with people.browser(site) as stranger, subprocess.Popen(stay, stdout=subprocess.PIPE) as session:
        assert people.sign_up(stranger, f"eve@{DOMAIN}")
        assert f"somebody has signed up as eve@{DOMAIN}" in " ".join(deploys.converge()[2].split())
        assert not searches(stranger, "eve", people.PASSWORD)
        assert session.wait(10) == REFUSED
    assert "The role read allows" in team.ssh("ivy", "sudo whoami").stderr
    assert "kept" in site.ask(site.groups["app"][0], "sudo sh -c 'cat /home/.former-operators/ivy.*/note'")
    assert {team.ssh("otto", "status", host=host).returncode for host in site.addresses} == {REFUSED}
    with people.browser(site) as client:
        assert not searches(client, "rea", people.PASSWORD)
    section = (ROOT / "docs/operate/people.md").read_text().split("\n### Adopt an account\n")[1].partition("\n#")[0]
    commands = re.findall(r"^    (.*\$kcadm.*)", section, re.MULTILINE)
    people.administer(site, "\n".join(commands).replace("ben@example.com", f"eve@{DOMAIN}"))


def during_change(declared: Declared) -> Iterator[None]:
    """The adopted account gets its role, and the password of a person who returns stays dead."""
    Team(declared).choose({"ada": "administer", "rea": "read", "eve": "read"})
    yield
    for name, works in (("eve", True), ("rea", False)):
        with people.browser(declared.site) as client:
            assert searches(client, name, people.PASSWORD) == works


def during_rest(declared: Declared, arguments: list[str]) -> Iterator[None]:
    """An administrator converges, on a server whose first account is root."""
    allow = "sed -i 's/^PermitRootLogin no/PermitRootLogin prohibit-password/' /etc/ssh/sshd_config.d/10-freehold.conf"
    declared.site.ask(declared.site.groups["app"][0], f"sudo {allow}")
    arguments += Team(declared).as_ada()
    yield


def during_removal(declared: Declared) -> Iterator[None]:
    """Keys in the shared Valkey stay until their deletion is confirmed."""
    store = "import os, valkey; valkey.ValkeyCluster(url=os.environ['REDIS_URL']).set(os.environ['REDIS_PREFIX'], 1)"
    freehold("run", "cached", "--", "python3", "-c", store)
    yield
    assert [deletes(declared.site, "cached"), deletes(declared.site, "cached")] == [True, False]
