"""What the keys of a service become, what stops a deploy, and how the plan says so."""

import re
from contextlib import suppress
from pathlib import Path

import pytest

from freehold.compose import report
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan, make
from freehold.compose.read import document
from freehold.compose.translate import extension, keys
from freehold.errors import UserError

HOSTS = Inventory({"app": 2, "volumes": 1})
STORES = "db: {image: 'postgres:17'}, cache: {image: 'redis:7.2'}"
WAITS = "depends_on: {job: {condition: service_completed_successfully}}"


def planned(folder: Path, web: str, others: str = "", inventory: Inventory = HOSTS) -> Plan:
    """Return the plan for a service with these keys, next to other services."""
    (folder / "compose.yaml").write_text(f"name: shop\nservices: {{web: {{image: app, {web}}}, {others}}}", "utf-8")
    return make(document.read([folder], {"TOKEN": "hunter2"}, inventory), inventory)


@pytest.mark.parametrize(
    ("web", "wanted"),
    [
        ("ports: [3000]", {"port": 3000, "routes": [{"path": "/", "profile": "standard"}]}),
        ("ports: ['0.0.0.0:80:81/tcp']", {"port": 81}),
        ("ports: [{target: 81, published: 80}]", {"port": 81}),
        ("ports: [22:22, 80], x-freehold: {port: 80}", {"port": 80, "routes": [{"path": "/", "profile": "standard"}]}),
        ("healthcheck: {test: 'curl localhost:81/up || exit 1'}", {"health": "/up", "port": 81, "routes": []}),
        ("healthcheck: {test: 'curl --noproxy localhost localhost:81/up'}", {"health": "/up", "port": 81}),
        ("deploy: {replicas: 3, resources: {limits: {memory: 1.5G}}}", {"replicas": 2, "memory_mb": 1536}),
        ("mem_limit: 67108864, cpus: .5", {"memory_mb": 64, "cpus": 0.5}),
        ("x-freehold: {waf: block, limits: [{max: 5}]}", {"waf": "block", "limits": [{"max": 5}]}),
        ("stop_grace_period: 1m30s", {"drain_seconds": 90}),
        ("command: sh -c 'a $$B', entrypoint: []", {"command": ["sh", "-c", "a $B"], "entrypoint": ["env"]}),
        ("volumes: ['vv:/a/'], tmpfs: /run, x-freehold: {writable: [/a]}", {"writable": ["/a", "/run"]}),
        (
            "volumes: ['My_Data:/a/', 'bb:/b:z,ro'], scale: 2",
            {"volumes": ["shop-my-data:/a", "shop-bb:/b:ro"], "replicas": 2},
        ),
        ("volumes: [{type: volume, source: a, target: /a, read_only: true}]", {"volumes": ["shop-a:/a:ro"]}),
        ("environment: [A=1, B=2, C], x-freehold: {settings: {B: '007'}}", {"settings": {"A": "1", "B": "007"}}),
    ],
)
def test_keys_are_mapped(tmp_path: Path, web: str, wanted: dict[str, object]) -> None:
    plan = planned(tmp_path, web)
    assert plan.is_possible, report.text(plan)
    assert {key: plan.applications[0].entry[key] for key in wanted} == wanted


@pytest.mark.parametrize(
    ("web", "others", "reason"),
    [
        ("volumes: ['aa:/a'], x-freehold: {hosts: app}", "", "the group app has 2"),
        ("volumes: [{type: volume, source: a, target: /a, volume: {subpath: b}}]", "", "a folder of its own"),
        ("depends_on: [api]", "", "no service api"),
        ("privileged: true", "", "no access"),
        ("volumes: ['a:/a']", "", "Windows drive"),
        pytest.param(f"environment: [KEY={'a' * 110_000}]", "", "at most 100000 bytes", id="long value"),
        ("x-freehold: {archive: a}", "", "not archive"),
        ("build: .", "", "Dockerfile does not exist"),
        ("env_file: a.env", "", "a.env does not exist"),
        ("", "WEB: {image: app}", "taken"),
    ],
)
def test_what_would_break_stops_the_deploy(tmp_path: Path, web: str, others: str, reason: str) -> None:
    plan = planned(tmp_path, web, others)
    assert not plan.is_possible
    assert re.search(f"STOP.*{reason}", report.text(plan))
    assert "hunter2" not in report.text(plan)


def test_the_plan_shows_the_egress_that_a_service_gets(tmp_path: Path) -> None:
    assert "public addresses" in report.text(planned(tmp_path, ""))
    assert "public addresses" not in report.text(planned(tmp_path, "x-freehold: {egress: []}"))


def test_the_plan_leads_with_what_the_user_must_decide(tmp_path: Path) -> None:
    others = "job: {image: app, dns: a, scale: 2}, cache: {image: 'redis:7.2'}"
    lines = report.text(planned(tmp_path, "privileged: true, dns: a, scale: 2", others)).splitlines()
    assert lines[0] == "Plan for shop, from compose.yaml"
    assert [line.split()[0] for line in lines[1 : lines.index("")]] == ["STOP", "question", "note"]
    assert "[job, web] dns: not used" in lines[3]


def test_an_ordinary_file_gets_no_note(tmp_path: Path) -> None:
    web = "restart: always, container_name: web, scale: 2, environment: ['DATABASE_URL=postgres://db/a']"
    first = planned(tmp_path, web, "db: {image: 'postgres:17'}")
    known = [one.entry for one in first.applications]
    inventory = Inventory(HOSTS.groups, known, {"shop": known}, {"shop": first.owner})
    assert not re.search(
        "note|question|STOP", report.text(planned(tmp_path, web, "db: {image: 'postgres:17'}", inventory))
    )


@pytest.mark.parametrize(
    ("ignored", "visible"),
    [
        ("", ".env, conf/a.env"),
        ("# .env\n\n*.env\n", "conf/a.env"),
        ("./conf/\r\n", ".env"),
        ("**/*.env", ""),
        ("*\n!/.env", ".env"),
    ],
)
def test_files_with_secrets_that_a_build_can_copy(tmp_path: Path, ignored: str, visible: str) -> None:
    (tmp_path / "conf").mkdir()
    for name in ("Dockerfile", ".env", "conf/a.env"):
        (tmp_path / name).touch()
    (tmp_path / ".dockerignore").write_text(ignored, "utf-8")
    plan = planned(tmp_path, "build: ., env_file: conf/a.env")
    assert "".join(re.findall(r"the secrets in (.*)\. Add", report.text(plan))) == visible


def test_a_common_folder_does_not_name_the_project(tmp_path: Path) -> None:
    folder = tmp_path / "My Shop/docker"
    folder.mkdir(parents=True)
    (folder / "compose.yml").write_text("services: {}", "utf-8")
    assert make(document.read([folder], {}, HOSTS), HOSTS).project == "my-shop"


def test_the_next_deploy_knows_the_last_one(tmp_path: Path) -> None:
    first = planned(tmp_path, "ports: [80]", f"{STORES}, old: {{image: app}}")
    known = [one.entry for one in first.applications]
    inventory = Inventory(HOSTS.groups, known, {"shop": known})
    second = planned(tmp_path, "ports: [80]", f"{STORES}, old: {{x-freehold: {{skip: true}}}}", inventory)
    assert second.is_possible
    assert (len(first.new_stores), second.new_stores, second.removed) == (2, [], ["shop-old"])


@pytest.mark.parametrize("value", ["a", "~", "[[a]]", "{a: [b]}", "[{a: b}]", '"\'"'])
def test_a_wrong_form_causes_no_traceback(tmp_path: Path, value: str) -> None:
    own = [f"x-freehold: {{{key}: {value}}}" for key in extension.REPLACING + extension.COMBINED]
    for web in own + [f"{key}: {value}" for key in (*keys.MAPPED.split(), "networks", "x-freehold") if "." not in key]:
        with suppress(UserError):
            report.text(planned(tmp_path, web, STORES))


def test_the_text_grows_only_with_the_number_of_services(shop) -> None:
    few, many = (
        report.text(shop.plan(", ".join(f"app{number}: {{image: app}}" for number in range(count))))
        for count in (20, 60)
    )
    assert len(many) < 3.1 * len(few)


def test_the_plan_ends_with_what_a_dead_host_means(shop) -> None:
    assert report.text(shop.plan(f"web: {{image: app}}, {STORES}")).endswith("an image declares a volume.")
    assert report.text(shop.plan("web: {image: app}, sql: {image: a, volumes: ['aa:/a']}")).endswith("is back: sql.")
