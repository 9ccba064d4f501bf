"""The health checks of a file, and the services that end."""

import pytest

from tests.unit.compose.projects import Shop, entries

SH = ("/bin/sh", "-c")
AWAITS = "web: {image: app, depends_on: {db: {condition: service_healthy}}}"
WEB = "web: {image: app, command: [shop, serve], restart: always, ports: ['8000:8000']}"


@pytest.mark.parametrize(
    ("test", "command"),
    [
        ("[CMD, ping, '-p${TOKEN}', 'a b']", ["ping", "-phunter2", "a b"]),
        ("[CMD-SHELL, 'ping $$USER || exit 1']", ["/bin/sh", "-c", "ping $USER || exit 1"]),
        ("'mongosh --eval \"rs.initiate()\"'", ["/bin/sh", "-c", 'mongosh --eval "rs.initiate()"']),
    ],
)
def test_an_awaited_check_keeps_its_command(shop: Shop, test: str, command: list[str]) -> None:
    plan = shop.plan(f"{AWAITS}, db: {{image: own, healthcheck: {{test: {test}}}}}")
    found = entries(plan)
    assert (found["db"]["start_check"], found["web"]["after"]) == ({"command": command}, ["shop-db"])


@pytest.mark.parametrize(
    ("others", "db", "check"),
    [
        (AWAITS, "image: own", {"of_image": True}),
        (AWAITS, "image: own, healthcheck: {timeout: 2m}", {"of_image": True, "timeout_seconds": 120}),
        (AWAITS, "image: own, healthcheck: {disable: true}", None),
        (AWAITS, "image: own, healthcheck: {test: [NONE]}", None),
        (AWAITS, "image: own, healthcheck: {test: 'curl localhost/up'}", {"command": [*SH, "curl localhost/up"]}),
        (AWAITS, "image: mysql, healthcheck: {test: ping}", {"command": [*SH, "ping"], "listens": True}),
        (WEB, "image: own", None),
        (WEB, "image: own, healthcheck: {test: 'curl localhost/up'}", None),
        (
            WEB,
            "image: own, healthcheck: {test: 'rs.initiate()'}",
            {"command": [*SH, "rs.initiate()"], "required": False},
        ),
        (WEB, "image: own, healthcheck: {test: ping}, x-freehold: {kind: job}", None),
        (WEB, "image: mariadb", {"listens": True}),
        (WEB, "image: mariadb, command: --port 3307", {"listens": True}),
        (WEB, "image: mongo, command: mongod --replSet rs0 --bind_ip_all", {"listens": True}),
        (WEB, "image: mariadb, command: --skip-networking", None),
        (WEB, "image: mariadb, restart: always, command: [sh, -c, 'while true; do mysqldump; done']", None),
    ],
)
def test_what_a_new_container_must_pass(shop: Shop, others: str, db: str, check: dict[str, object] | None) -> None:
    assert shop.entries(f"{others}, db: {{{db}}}")["db"].get("start_check") == check


@pytest.mark.parametrize(
    ("other", "outcome"),
    [
        ("common: {image: app}", "left out"),
        ("rails-base: {image: app}", "left out"),
        ("tools: {image: 'debian:13', tty: true}", "left out"),
        ("base: {image: own}", "stays"),
        ("chain: {image: acme/node}", "stays"),
        ("base: {image: app, restart: always}", "stays"),
        ("base: {image: app, x-freehold: {kind: worker}}", "stays"),
        ("main: {image: app}", "asks"),
        ("sync: {image: own, restart: on-failure}", "asks"),
        ("sync: {image: own, command: ./sync}", "asks"),
        ("sync: {image: own, command: ./sync, restart: unless-stopped}", "stays"),
        ("sync: {image: own, command: ./sync, healthcheck: {test: ping}}", "stays"),
        ("sync: {image: own, entrypoint: [sh, -c, 'while true; do sleep 9; cp a b; done']}", "stays"),
        ("owner: {image: app, restart: on-failure, entrypoint: [sh, -c, 'if a; then chown -R 1 /f; fi']}", "job"),
        ("owner: {image: mongo, restart: on-failure, entrypoint: [sh, -c, 'for a in b; do chown 1 a; done']}", "job"),
    ],
)
def test_a_service_that_may_end_is_not_kept_running_silently(shop: Shop, other: str, outcome: str) -> None:
    found = entries(plan := shop.plan(f"{WEB}, {other}"))
    entry = found.get(other.partition(":")[0])
    assert (entry.get("kind") == "job" if entry else None, bool(plan.questions)) == {
        "left out": (None, False),
        "stays": (False, False),
        "asks": (False, True),
        "job": (True, False),
    }[outcome]
    shop.deploy(plan)
    assert (entries(again := shop.plan(f"{WEB}, {other}")), again.questions) == (found, [])


def test_a_job_waits_for_a_store_that_waits_for_another_job(shop: Shop) -> None:
    found = shop.entries(
        "owner: {image: mongo, restart: on-failure, command: chown -R 1 /data}, "
        "db: {image: mongo, depends_on: [owner]}, "
        "init: {image: mongo, restart: on-failure, command: mongosh a.js, depends_on: [owner]}"
    )
    assert [found[key].get("after") for key in ("owner", "db", "init")] == [
        *(None, ["shop-owner"], ["shop-owner", "shop-db"])
    ]
