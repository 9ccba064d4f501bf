"""What mounts become in a new project: volumes for data, and files for settings."""

import os
from dataclasses import replace

import pytest

from freehold.compose.read.service import Declared
from freehold.model.files import MAX_FILES
from tests.unit.compose.projects import HOSTS, Shop, entries, said
from tests.unit.compose.test_compose_grants import printed_grants


def mounting(*items: str) -> str:
    """Return a service with these mounts."""
    return f"web: {{image: app, volumes: {list(items)}}}"


@pytest.mark.parametrize(
    ("item", "top", "wanted"),
    [
        ("files:/srv/my files", "", ["shop-files:/srv/my files"]),
        ("files:/a", "volumes: {files: {name: '${COMPOSE_PROJECT_NAME}_files'}}", ["shop-files:/a"]),
        ("files:/a", "volumes: {files: {name: uploads, external: true}}", ["shop-uploads:/a"]),
        ("./var/new:/a", "", ["shop-var-new:/a"]),
        ("/srv/shop/media:/a", "", ["shop-shop-media:/a"]),
        ("/data", "", ["shop-web-data:/data"]),
        ("/app/node_modules", "", None),
        ("/etc/localtime:/etc/localtime:ro", "", None),
    ],
)
def test_data_gets_a_volume(shop: Shop, item: str, top: str, wanted: list[str] | None) -> None:
    entry = entries(plan := shop.plan(mounting(item), top))["web"]
    assert entry.get("volumes") == wanted
    assert ("no failover" in said(plan, "note"), "singleton" in entry) == (bool(wanted), not wanted)


def test_a_folder_with_data_starts_empty_only_after_a_question(shop: Shop) -> None:
    shop.write({"uploads/a.png": "a"})
    plan = shop.plan(services := mounting("./uploads:/srv/uploads"))
    assert "Start ./uploads as an empty volume" in said(plan, "question")
    shop.deploy(plan)
    again = shop.plan(services)
    assert (said(again, "question"), said(again, "note")) == ("", "")


def test_a_volume_stays_when_its_folder_gets_files_on_this_machine(shop: Shop) -> None:
    shop.deploy(shop.plan(services := mounting("./work:/work")))
    shop.write({"work/a": "a"})
    assert shop.entries(services)["web"]["volumes"] == ["shop-work:/work"]


def test_the_volumes_of_an_image_are_kept(shop: Shop) -> None:
    shop.declared = {"web": Declared(("/var/www/html", "/tmp", "/var/cache/app", "/a"))}  # noqa: S108
    shop.deploy(plan := shop.plan(services := mounting("aa:/a")))
    assert entries(plan)["web"]["volumes"] == ["shop-aa:/a", "shop-web-var-www-html:/var/www/html"]
    shop.declared = {}
    assert shop.entries(services) == entries(plan)
    more = shop.entries("web: {image: app, scale: 2, volumes: ['aa:/a']}")["web"]
    assert more["volumes"] == entries(plan)["web"]["volumes"]


def test_services_that_share_a_volume_get_the_same_host(shop: Shop) -> None:
    found = shop.entries(
        "a: {image: app, volumes: ['./media:/m'], x-freehold: {hosts: other}}, c: {image: app, volumes: ['bb:/b']},"
        "b: {image: app, volumes: ['./media:/m:ro', 'bb:/b']}, d: {image: app, volumes_from: [c]}"
    )
    assert {one["hosts"] for one in found.values()} == {"other"}
    assert found["b"]["volumes"] == ["shop-media:/m:ro", "shop-bb:/b"]


def test_settings_become_files(shop: Shop) -> None:
    shop.write(
        {"conf/a.conf": "a", "conf/b/c.bin": b"\xff", "run.sh": "b", "app.ini": "password = hunter2", "key": "c"}
    )
    (shop.folder / "run.sh").chmod(0o755)
    plan = shop.plan(
        "web: {image: app, volumes: ['./conf:/etc/app', './run.sh:/run.sh:ro', './app.ini:/etc/app/a.conf'],"
        "secrets: [key, {source: token, target: other}], configs: [motd, filled]}",
        "secrets: {key: {file: key}, token: {environment: TOKEN}}\n"
        "configs: {motd: {content: d}, filled: {content: 'e $TOKEN'}}",
    )
    entry = entries(plan)["web"]
    found = {one["path"]: one.get("content") or one["base64"] for one in entry["files"]}
    assert found == {
        "/etc/app/a.conf": "password = hunter2",
        "/etc/app/b/c.bin": "/w==",
        "/run.sh": "b",
        "/motd": "d",
        "/filled": "e hunter2",
        "/run/secrets/key": "c",
        "/run/secrets/other": "hunter2",
    }
    assert [one["path"] for one in entry["files"] if one["mode"] == "0755"] == ["/run.sh"]
    assert [one["folder"] for one in entry["files"] if "folder" in one] == ["/etc/app"]


@pytest.mark.parametrize(
    ("recipe", "is_delivered"),
    [
        ("FROM a\nCOPY . /app", False),
        ("FROM a AS first\nCOPY . .\nFROM b\nCOPY --from=first /out /app", False),
        ("FROM a\nCOPY requirements.txt .", True),
        ("FROM a AS first\nCOPY . .\nFROM b", True),
    ],
)
def test_mounted_code_is_left_out_if_the_image_has_it(shop: Shop, recipe: str, is_delivered: bool) -> None:
    shop.write({"app/Dockerfile": recipe, "app/main.py": ""})
    plan = shop.plan("web: {build: app, volumes: ['./app:/app']}")
    assert ("files" in entries(plan)["web"], "a read-only copy" in said(plan, "question")) == (is_delivered,) * 2


@pytest.mark.parametrize(
    ("services", "top"),
    [
        (mounting("../outside:/etc/a:ro"), ""),
        (mounting("./conf:/etc/a:ro"), ""),
        ("web: {image: app, secrets: [a]}", "secrets: {a: {file: ../outside}}"),
        (
            "web: {image: app}, db: {image: 'postgres:17', volumes: ['../outside:/docker-entrypoint-initdb.d/a.sql']}",
            "",
        ),
    ],
)
def test_a_file_outside_the_project_needs_a_grant(shop: Shop, services: str, top: str) -> None:
    shop.write({"../outside": "foreign", "conf/a": ""})
    (shop.folder / "conf/link").symlink_to("../../outside")
    plan = shop.plan(services, top)
    assert printed_grants(plan) == [{"project": "shop", "path": "../outside"}]
    assert "foreign" not in str([one.entry for one in plan.services])
    shop.inventory = replace(HOSTS, grants=printed_grants(plan))
    plan = shop.plan(services, top)
    assert "foreign" in str(entries(plan))


def test_a_mounted_folder_cannot_bring_the_inventory(shop: Shop) -> None:
    shop.write({"platform/vault.yml": "hunter2"})
    shop.inventory = replace(HOSTS, folders=[shop.folder / "platform"])
    assert "contains the platform's secrets" in said(shop.plan(mounting(".:/app:ro")), "STOP")


@pytest.mark.parametrize(
    ("item", "reason"),
    [
        ("./missing.conf:/etc/a.conf", "missing.conf does not exist"),
        ("./pipe:/etc/a.conf:ro", "is not a file"),
        ("./many:/a:ro", "too large"),
        ("./large:/a:ro", "too large"),
        ("./a.sqlite:/a.sqlite", "Mount the file's folder"),
    ],
)
def test_a_mount_that_cannot_work_stops_the_deploy(shop: Shop, item: str, reason: str) -> None:
    shop.write({"a.sqlite": "", "large": ""})
    shop.write({f"many/{number}": "" for number in range((MAX_FILES + 1) * ("many" in item))})
    os.truncate(shop.folder / "large", 2**30)
    os.mkfifo(shop.folder / "pipe")
    assert reason in said(shop.plan(mounting(item)), "STOP")


def test_the_docker_socket_is_left_out_after_a_question(shop: Shop) -> None:
    plan = shop.plan(mounting("/var/run/docker.sock:/var/run/docker.sock"))
    assert "without the Docker socket?" in said(plan, "question")
    assert not entries(plan)["web"].keys() & {"volumes", "files"}


@pytest.mark.parametrize(("user", "is_noted"), [("1000:1000", True), ("0:0", False)])
def test_a_folder_for_another_user_gets_a_note(shop: Shop, user: str, *, is_noted: bool) -> None:
    plan = shop.plan(f"web: {{image: app, user: '{user}', volumes: ['./data:/data']}}")
    assert ("gets its owner" in said(plan, "note")) == is_noted
