"""What the services of a new project become: their containers, their number, their order and whom they reach."""

import time
from dataclasses import replace

import pytest

from freehold import paths
from freehold.compose.inventory import GRANTS
from freehold.state import specs
from tests.unit.compose.projects import HOSTS, Shop, entries, said
from tests.unit.compose.test_compose_grants import printed_grants

WAITS = "depends_on: {job: {condition: service_completed_successfully}}"


def test_the_defaults_are_those_of_compose(shop: Shop) -> None:
    plan = shop.plan("web: {image: app, restart: always, security_opt: ['no-new-privileges:true']}")
    assert entries(plan)["web"] == {
        "name": "shop-web",
        "deploy_on_change": True,
        "confinement": "standard",
        "memory_mb": 0,
        "cpus": 0,
        "routes": [],
        "calls": {"web": "shop-web"},
        "egress": ["names", "public"],
        "singleton": True,
        "start_seconds": 300,
    }
    assert (said(plan, "note"), plan.questions) == ("", [])


@pytest.mark.parametrize(
    ("web", "wanted"),
    [
        ("user: '1000:1000', working_dir: /a, init: true", {"user": "1000:1000", "working_dir": "/a", "init": True}),
        ("cap_drop: [all, NET_RAW], cap_add: [cap_chown, SYS_NICE]", {"cap_drop": ["ALL"], "cap_add": ["CHOWN"]}),
        (
            "shm_size: 1g, read_only: true, stop_signal: SIGINT",
            {"shm_mb": 1024, "read_only": True, "stop_signal": "SIGINT"},
        ),
        ("extra_hosts: ['erp:192.0.2.7', 'a:host-gateway']", {"extra_hosts": {"erp": "192.0.2.7"}}),
        ("mem_limit: 1g, cpus: 2", {"memory_mb": 1024, "cpus": 2}),
        ("healthcheck: {test: a, start_period: 10m, interval: 5s}", {"start_seconds": 615}),
        ("healthcheck: {test: 'curl --noproxy localhost localhost:81/up'}", {"health": "/up", "port": 81}),
        ("healthcheck: {test: 'curl -f localhost:81'}", {"health": None, "port": 81}),
        ("healthcheck: {test: 'curl localhost/up'}, environment: [ALLOWED_HOSTS=localhost]", {"health": "/up"}),
        ("healthcheck: {test: 'curl 127.0.0.1/up'}, environment: [ALLOWED_HOSTS=127.0.0.1]", {"health": None}),
        ("healthcheck: {test: 'curl -fL localhost/up'}", {"health": "/up"}),
        (r"""healthcheck: {test: 'python -c "get(\"http://localhost/up\")"'}""", {"health": "/up"}),
        ("deploy: {replicas: 1}", {"singleton": True}),
        ("deploy: {replicas: 4}", {"singleton": None, "replicas": 2}),
        ("deploy: {mode: global}", {"singleton": None, "replicas": 1}),
        ("scale: 2, volumes: ['aa:/a']", {"singleton": None, "replicas": 2}),
        ("command: celery -A demo worker -B", {"singleton": True}),
        ("command: /run-celerybeat", {"singleton": True}),
        ("command: php artisan schedule:work", {"singleton": True}),
        ("x-freehold: {replicas: 2, confinement: strict}", {"singleton": None, "confinement": "strict"}),
    ],
)
def test_keys_are_mapped(shop: Shop, web: str, wanted: dict[str, object]) -> None:
    entry = shop.entries(f"web: {{image: app, {web}}}")["web"]
    assert {key: entry.get(key) for key in wanted} == wanted


@pytest.mark.parametrize(
    ("web", "reason"),
    [
        ("privileged: true", "no access"),
        ("network_mode: host", "no access"),
        ("cap_add: [NET_ADMIN]", "NET_ADMIN"),
        ("volumes: ['/proc:/host/proc:ro']", "no access to /proc"),
        ("depends_on: [api]", "no service api"),
        ("environment: [DB_HOST=host.docker.internal]", "machine that runs Docker"),
        ("environment: [ERP_HOST=10.0.3.7]", "'10.0.3.7:PORT'"),
    ],
)
def test_what_would_break_stops_the_deploy(shop: Shop, web: str, reason: str) -> None:
    assert reason in said(shop.plan(f"web: {{image: app, {web}}}"), "STOP")


@pytest.mark.parametrize(
    ("key", "job", "web", "is_job", "asks"),
    [
        ("job", "command: a", WAITS, True, False),
        ("migrate", "command: ./migrate", "", True, True),
        ("init", "restart: on-failure", "", True, False),
        ("job", "restart: 'no', command: a", "", True, True),
        ("job", "x-freehold: {kind: job}", "", True, False),
        ("job", "entrypoint: [sh, -c, 'sleep 5; mc mb a/b; exit 0;']", "", True, True),
        ("job", "command: /bin/true", "", True, True),
        ("job", "command: [sh, -c, 'mkdir /a && run']", "", False, True),
        ("job", "command: [sh, -c, './migrate && exec ./serve']", "", False, False),
        ("job", "restart: 'no', command: celery worker", "", False, False),
        ("job", "restart: 'no', expose: [80]", "", False, False),
        ("migrate", "restart: always", "", False, False),
    ],
)
def test_a_service_that_ends_is_a_job(shop: Shop, key: str, job: str, web: str, *, is_job: bool, asks: bool) -> None:
    services = f"web: {{image: app, {web}}}, {key}: {{image: app, {job}}}"
    found = entries(plan := shop.plan(services))
    assert (found[key].get("kind") == "job", bool(plan.questions)) == (is_job, asks)
    assert found["web"].get("after") == ([f"shop-{key}"] if is_job else None)
    assert (key in found["web"]["calls"]) != is_job
    shop.deploy(plan)
    assert (entries(again := shop.plan(services)), again.questions) == (found, [])


def test_a_job_that_waits_for_its_application_closes_no_circle(shop: Shop) -> None:
    found = shop.entries("web: {image: app}, seed: {image: app, restart: 'no', depends_on: [web]}")
    assert (found["web"].get("after"), found["seed"]["after"]) == (None, ["shop-web"])


def test_a_job_starts_after_the_stores_that_run_as_containers(shop: Shop) -> None:
    found = shop.entries("db: {image: mongo}, rs: {image: mongo, restart: 'no', command: mongosh --host db a.js}")
    assert (found["db"].get("after"), found["rs"]["kind"], found["rs"]["after"]) == (None, "job", ["shop-db"])


def test_a_service_with_no_replicas_is_left_out(shop: Shop) -> None:
    assert list(shop.entries("web: {image: app}, a: {image: a, scale: 0}, b: {image: b, deploy: {replicas: 0}}")) == [
        "web"
    ]


def test_a_fixed_address_of_a_service_stops_the_deploy(shop: Shop) -> None:
    plan = shop.plan(
        "web: {image: app, environment: ['A=http://172.20.0.5:81']}, "
        "api: {image: api, networks: {default: {ipv4_address: 172.20.0.5}}}"
    )
    assert ("A has the address of api" in said(plan, "STOP"), plan.grants) == (True, [])


def test_services_call_those_on_their_networks_by_all_names(shop: Shop) -> None:
    found = shop.entries(
        "proxy: {image: a, networks: [front]}, db: {image: mariadb, container_name: my_db, networks: [back]},"
        "api: {image: b, links: ['db:sql'], networks: {front: {aliases: [backend]}, back: }}",
        "networks: {front: , back: {internal: true}}",
    )
    assert found["proxy"]["calls"] == {"proxy": "shop-proxy", "api": "shop-api", "backend": "shop-api"}
    assert [host for host, name in found["api"]["calls"].items() if name == "shop-db"] == ["db", "my_db", "sql"]
    assert (found["db"]["egress"], found["api"]["after"]) == ([], ["shop-db"])


@pytest.mark.parametrize(
    ("web", "grant"),
    [
        ("x-freehold: {calls: [billing]}", {"calls": "billing"}),
        ("x-freehold: {calls: {pay: billing}}", {"calls": "billing"}),
        ("x-freehold: {egress: ['10.0.3.0/24:25']}", {"egress": "10.0.3.0/24:25"}),
        ("environment: {DB_HOST: 10.0.3.7, DB_PORT: 3306}", {"egress": "10.0.3.7:3306"}),
        ("environment: ['A=mysql://u:hunter2@192.168.1.5/a']", {"egress": "192.168.1.5:3306"}),
        ("environment: [PGHOST=erp], extra_hosts: ['erp:10.0.3.7']", {"egress": "10.0.3.7:5432"}),
    ],
)
def test_other_projects_and_private_servers_take_one_line(shop: Shop, web: str, grant: dict[str, str]) -> None:
    lines = printed_grants(shop.plan(services := f"web: {{image: app, {web}}}"))
    assert lines == [{"project": "shop", **grant}]
    assert grant.keys() <= specs.read(paths.ROLES / "service").options[GRANTS]["options"].keys()
    shop.inventory = replace(HOSTS, grants=lines)
    entry = shop.entries(services)["web"]
    assert {*grant.values()} <= {*entry["egress"], *entry["calls"].values()}


def test_a_database_with_a_host_name_is_reached_if_it_is_public(shop: Shop) -> None:
    plan = shop.plan("web: {image: app, environment: {DB_HOST: mysql.example.com, DB_PORT: 3306, BIND_ADDR: 10.0.0.1}}")
    assert entries(plan)["web"]["egress"] == ["names", "public"]
    assert "egress: [names, public, 'ADDRESS:3306']" in said(plan, "note")


def test_long_names_are_shortened_and_stay_apart(shop: Shop) -> None:
    found = shop.entries(f"{'a' * 40}1: {{image: app}}, {'a' * 40}2: {{image: app}}")
    assert len({one["name"] for one in found.values()}) == 2
    shop.write({".env": f"COMPOSE_PROJECT_NAME={'p' * 35}"})
    entry = shop.entries("webserver: {image: app, volumes: [/data]}")["webserver"]
    assert entry["name"][:36] == entry["volumes"][0][:36] == f"{'p' * 35}-"


@pytest.mark.parametrize("piece", ["1", "a://", "host=a ", "a.", " "])
def test_long_texts_take_no_long_time(shop: Shop, piece: str) -> None:
    shop.write({"conf": (text := piece * (200_000 // len(piece)))})
    start = time.process_time()
    shop.plan(
        f"web: {{image: a, command: ['{text}'], environment: {{A_HOST: '{text}'}}}}, db: {{image: postgres}},"
        "proxy: {image: nginx, ports: [80, 443], volumes: ['./conf:/etc/a.conf']}"
    )
    assert time.process_time() - start < 10
