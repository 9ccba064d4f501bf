"""What a container writes to a mount or to a VOLUME is kept, or the plan stops or asks."""

import sqlite3
import subprocess
from contextlib import closing
from dataclasses import replace

import pytest

from freehold.compose.read.service import Declared
from freehold.deploy import images
from tests.unit.compose.projects import HOSTS, Shop, entries
from tests.unit.compose.test_compose_grants import printed_grants

BUILT = {"Dockerfile": "FROM a\nCOPY . .", "main.py": ""}
WITH_CODE = "web: {build: ., volumes: ['.:/app']}"


def mounting(*items: str, more: str = "") -> str:
    return f"web: {{image: app, volumes: {list(items)}, {more}}}"


@pytest.mark.parametrize(
    ("file", "item", "is_asked"),
    [
        ("db.json", "./db.json:/data/db.json", True),
        ("unknown", "./unknown:/etc/unknown", True),
        ("config/gitlab.rb", "./config:/etc/gitlab", True),
        ("nginx.conf", "./nginx.conf:/etc/nginx/nginx.conf", False),
        ("sites/a", "./sites:/etc/nginx/conf.d", False),
        ("db.json", "./db.json:/data/db.json:ro", False),
    ],
)
def test_a_copy_refuses_writes_and_gets_later_edits(shop: Shop, file: str, item: str, *, is_asked: bool) -> None:
    shop.write({file: "first"})
    shop.deploy(plan := shop.plan(mounting(item)))
    entry = entries(plan)["web"]
    assert ([one["read_only"] for one in entry["files"]], entry["singleton"]) == ([True], True)
    assert ["x-freehold: {writable: [" in one for one in plan.questions] == [True] * is_asked
    shop.write({file: "second"})
    again = shop.plan(mounting(item))
    assert again.questions == []
    assert entries(again) != entries(plan)


def test_a_copy_that_was_writable_is_asked_about(shop: Shop) -> None:
    shop.write({"db.json": "{}"})
    plan = shop.plan(services := mounting("./db.json:/db.json"))
    del plan.applications[0].entry["files"][0]["read_only"]
    shop.deploy(plan)
    assert len(shop.plan(services).questions) == 1


@pytest.mark.parametrize("item", ["./src/a.json:/app", "./src:/app"])
def test_the_user_can_accept_that_changes_of_a_copy_are_lost(shop: Shop, item: str) -> None:
    shop.write({"src/a.json": "{}"})
    plan = shop.plan(mounting(item, more="x-freehold: {writable: [/app]}"))
    entry = entries(plan)["web"]
    assert ([one.get("read_only") for one in entry["files"]], entry.get("writable")) == ([None], None)
    assert plan.questions == []


def test_mounted_code_is_left_out_only_after_a_question(shop: Shop) -> None:
    shop.write(BUILT)
    shop.deploy(plan := shop.plan(WITH_CODE))
    assert ["below /app is lost" in one for one in plan.questions] == [True]
    assert shop.plan(WITH_CODE).questions == []


@pytest.mark.parametrize("services", ["volumes: ['.:/app:ro']", "volumes: ['.:/app'], x-freehold: {writable: [/app]}"])
def test_code_that_keeps_nothing_needs_no_answer(shop: Shop, services: str) -> None:
    shop.write(BUILT | {"db.sqlite3": "", "media/a.png": ""})
    plan = shop.plan(f"web: {{build: ., {services}}}")
    assert (entries(plan)["web"].keys() & {"volumes", "writable", "files"}, plan.questions) == (set(), [])


def test_data_folders_below_mounted_code_become_volumes(shop: Shop) -> None:
    shop.write(BUILT | {"media/a.png": "", "public/uploads/.keep": "", "storage/models.py": "", "img/media/a.png": ""})
    for words in (["init", "--quiet"], ["add", "img", "public"]):
        subprocess.run(["git", *words], cwd=shop.folder, check=True)
    shop.deploy(plan := shop.plan(WITH_CODE))
    wanted = ["shop-media:/app/media", "shop-public-uploads:/app/public/uploads"]
    assert entries(plan)["web"]["volumes"] == wanted
    # Another operator's clone lacks the folder.
    (shop.folder / "media").rename(shop.folder.parent / "media")
    assert shop.entries(WITH_CODE)["web"]["volumes"] == wanted


def test_a_volume_without_a_name_below_mounted_code_keeps_data_but_no_code(shop: Shop) -> None:
    shop.write(BUILT)
    found = shop.entries("web: {build: ., volumes: ['.:/app', /app/.venv, /app/uploads]}")
    assert found["web"]["volumes"] == ["shop-web-app-uploads:/app/uploads"]


@pytest.mark.parametrize("name", ["db.sqlite3", "instance/site.db"])
def test_a_database_below_mounted_code_stops_the_plan(shop: Shop, name: str) -> None:
    shop.write(BUILT | {name: "", "Thumbs.db": "pictures", ".cache/a.sqlite": ""})
    with closing(sqlite3.connect(shop.folder / name)) as database:
        database.execute("CREATE TABLE a (b)")
    assert [f"/app/{name} would be lost" in one for one in shop.plan(WITH_CODE).applications[0].problems] == [True]
    assert shop.plan("web: {build: ., volumes: ['.:/app', 'db:/app/instance']}").is_possible == ("/" in name)


@pytest.mark.parametrize("folder", ["/var/lib/kafka/logs", "/data/cache/index", "/tmp/kraft-logs", "/srv/run/db"])  # noqa: S108
def test_a_word_in_the_path_of_a_volume_does_not_give_its_files_up(shop: Shop, folder: str) -> None:
    shop.declared = {"web": Declared((folder,))}
    assert [one.split(":")[1] for one in shop.entries("web: {image: app}")["web"]["volumes"]] == [folder]


def test_several_replicas_do_not_lose_the_volume_of_their_image_unasked(shop: Shop) -> None:
    shop.declared = {"web": Declared(("/var/www/html",))}
    (problem,) = shop.plan("web: {image: app, scale: 3}").applications[0].problems
    assert "`x-freehold: {writable: [/var/www/html]}`" in problem
    assert shop.entries("web: {image: app, scale: 3, x-freehold: {writable: [/var/www/html]}}")["web"]["replicas"] == 1


def test_a_mount_at_tmp_is_left_out_only_after_a_question(shop: Shop) -> None:
    assert ["its own /tmp" in one for one in shop.plan(mounting("shared:/tmp")).questions] == [True]


def test_an_external_volume_starts_empty_only_after_a_question(shop: Shop) -> None:
    shop.deploy(plan := shop.plan(services := mounting("old:/a"), top := "volumes: {old: {external: true}}"))
    assert ["external volume old" in one for one in plan.questions] == [True]
    assert shop.plan(services, top).questions == []


@pytest.mark.parametrize(("first", "second"), [("storage", "./storage"), ("./storage", "storage"), ("a_b", "a-b")])
def test_volumes_with_similar_names_stay_apart_and_keep_their_names(shop: Shop, first: str, second: str) -> None:
    def names(*items: str) -> list[str]:
        shop.deploy(plan := shop.plan(mounting(*items)))
        return [one.split(":")[0] for one in entries(plan)["web"]["volumes"]]

    assert len(set(names(f"{first}:/a", f"{second}:/b"))) == 2
    shop.inventory = HOSTS
    (old,) = names(f"{first}:/a")
    kept, new = names(f"{first}:/a", f"{second}:/b")
    assert kept == old != new
    assert names(f"{first}:/c", f"{second}:/d") == [old, new]
    assert names(f"{second}:/d") == [new]


def test_the_plan_does_not_guess_whose_files_a_volume_has(shop: Shop) -> None:
    shop.deploy(shop.plan(mounting("./storage:/a")))
    assert "shop-storage" in "".join(shop.plan(mounting("./storage:/b", "storage:/c")).problems)


@pytest.mark.parametrize(
    ("keys", "wanted"),
    [
        ("tmpfs: ['/scratch:mode=1777,size=512m', '/a:size=1G', /b]", ["/scratch:512", "/a:1024", "/b"]),
        ("tmpfs: ['/a:size=100k', '/b:size=50%', '/c:size=0', '/tmp:size=1g']", ["/a:1", "/b", "/c"]),
        ("volumes: [{type: tmpfs, target: /a, tmpfs: {size: 2gb}}, {type: tmpfs, target: /b}]", ["/a:2048", "/b"]),
        ("volumes: ['fast:/a']", ["/a:100"]),
        ("tmpfs: ['/a:size=1m'], x-freehold: {writable: ['/a:7']}", ["/a:7"]),
    ],
)
def test_a_tmpfs_keeps_its_size(shop: Shop, keys: str, wanted: list[str]) -> None:
    top = "volumes: {fast: {driver_opts: {type: tmpfs, device: tmpfs, o: 'size=100m,uid=1'}}}"
    assert shop.plan(f"web: {{image: app, {keys}}}", top).applications[0].entry["writable"] == wanted


def test_a_larger_disk_needs_a_grant(shop: Shop) -> None:
    assert shop.plan("web: {image: app, x-freehold: {disk_mb: 4096}}").is_possible
    plan = shop.plan(services := "web: {image: app, x-freehold: {disk_mb: 1000000}}")
    assert printed_grants(plan) == [{"project": "shop", "disk_mb": 1000000}]
    shop.inventory = replace(HOSTS, grants=printed_grants(plan))
    assert shop.entries(services)["web"]["disk_mb"] == 1000000


@pytest.mark.parametrize("image", ["localhost/freehold-compose/billing-web", "freehold-compose/shop-web:latest"])
def test_the_build_of_a_project_is_no_image_for_others(shop: Shop, image: str) -> None:
    assert "`build`" in "".join(shop.plan(f"web: {{image: '{image}'}}").applications[0].problems)


def test_only_the_own_code_goes_back_by_itself_on_its_volume(shop: Shop) -> None:
    shop.write({"Dockerfile": "FROM python:3", "sql/Dockerfile": "FROM docker.io/mariadb:11"})
    found = shop.entries(
        "web: {build: ., volumes: ['aa:/a']}, main: {build: sql, volumes: ['bb:/a']},"
        "wiki: {image: wiki, volumes: ['cc:/a']}"
    )
    assert [key for key, entry in found.items() if entry.get("take_back")] == ["web"]


@pytest.mark.parametrize(
    ("running", "noted", "asks"),
    [("", "", False), ("new", "new", False), ("old", "old", False), ("old", "", True), ("newer", "new", True)],
)
def test_a_store_gets_another_image_only_if_the_file_or_the_user_says_so(shop: Shop, running, noted, asks) -> None:
    (db,) = shop.plan("db: {image: mariadb, volumes: ['aa:/a']}").applications
    question = images.unasked_change(db, running, images.Image("new", Declared()), {"image": noted} if noted else {})
    assert bool(question) == asks
