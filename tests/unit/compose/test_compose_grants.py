"""A Compose file gets what is outside its project only with a grant of the inventory, and the plan shows it."""

import json
import os
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold import paths
from freehold.compose import record, report
from freehold.compose.check import grants, uses
from freehold.compose.inventory import GRANTS, Inventory
from freehold.compose.plan import Plan, make
from freehold.compose.read import document, origin
from freehold.compose.translate import extension
from freehold.model import components
from freehold.model.needs import KINDS
from freehold.model.section import keys
from freehold.state import specs

STORES = ("postgres", "valkey", "rabbitmq", "bucket", "login", "encryption")
OTHERS: list[dict[str, Any]] = [
    {
        "name": "billing",
        "routes": [{"path": "/pay/"}, {"host": "pay.example.com", "path": "/"}],
        "needs": {kind: {"name": "billing"} for kind in STORES},
        "volumes": ["shop-invoices:/a"],
    },
    {"name": "shop-admin", "routes": [], "needs": {"postgres": {"name": "shop-db"}}},
]
INVENTORY = Inventory(
    {"app": 2, "volumes": 1},
    OTHERS,
    owners={"shop-eu": record.Owner("eu"), "blog": record.Owner("blog", {"bucket": ["shop-old"]})},
    site="example.com",
    known_names=["billing", "shop-admin", "shop-gone"],
)
# Its own limits, processes, folders and host names. The check of the inventory refuses a number or port in use.
ONLY_ITS_OWN = (
    "kind number port health metrics hosts replicas scaling memory_mb cpus drain_seconds aliases schedules waf limits "
    "publish hang_seconds skip settings writable entrypoint command pre_deploy confinement singleton start_seconds "
    "disk_mb replace take_back"
)


@pytest.fixture(autouse=True)
def _home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))


def planned(folder: Path, web: str, others: str = "", inventory: Inventory = INVENTORY, name: str = "shop") -> Plan:
    """Return the plan for a service with these keys."""
    folder.mkdir(parents=True, exist_ok=True)
    text = f"name: {name}\nservices: {{web: {{image: app, {web}}}, {others}}}"
    (folder / "compose.yaml").write_text(text, "utf-8")
    return make(document.read([folder], {"TOKEN": "hunter2", "UNUSED": "a"}, inventory), inventory)


def deployed(plan: Plan, inventory: Inventory = INVENTORY) -> Inventory:
    """Return the inventory after a deploy."""
    assert plan.is_possible, report.text(plan)
    found = [one.entry for one in plan.applications]
    return replace(
        inventory,
        services=[*(one for one in inventory.services if one not in plan.previous), *found],
        projects={**inventory.projects, plan.project: found},
        owners={**inventory.owners, plan.project: plan.owner},
    )


def printed_grants(plan: Plan) -> list[dict[str, str]]:
    """Return the grants as a user would paste them from the plan."""
    assert not plan.is_possible
    return list(yaml.safe_load(report.text(plan).split("\n\n")[2])[GRANTS])


@pytest.mark.parametrize(
    ("web", "others", "kind", "name"),
    [
        ("x-freehold: {secrets: [backup_passphrase]}", "", "secret", "backup_passphrase"),
        ("x-freehold: {secrets: shop_key}", "", "secret", "shop_key"),
        ("x-freehold: {pre_deploy_secrets: [needs_secret]}", "", "secret", "needs_secret"),
        *((f"x-freehold: {{needs: {{{kind}: {{name: billing}}}}}}", "", kind, "billing") for kind in STORES),
        ("x-freehold: {needs: {postgres: {name: left-over}}}", "", "postgres", "left-over"),
        ("x-freehold: {needs: {postgres: {name: 'null'}}}", "", "postgres", "null"),
        ("x-freehold: {needs: {postgres: {name: shop-gone}}}", "", "postgres", "shop-gone"),
        ("x-freehold: {needs: {bucket: {name: shop-admin}}}", "", "bucket", "shop-admin"),
        ("x-freehold: {needs: {bucket: {name: shop-old}}}", "", "bucket", "shop-old"),
        ("x-freehold: {needs: {bucket: {name: shop-eu-files}}}", "", "bucket", "shop-eu-files"),
        ("", "db: {image: 'postgres:17'}", "postgres", "shop-db"),
        ("", "pg: {image: 'postgres:17', x-freehold: {name: keycloak}}", "postgres", "keycloak"),
        ("", "pg: {image: 'postgres:17', x-freehold: {from: crm}}", "external", "crm"),
        ("", "pg: {image: 'postgres:17', x-freehold: {extensions: [citext, dblink]}}", "extension", "dblink"),
        ("x-freehold: {needs: {bucket: {from: s3}}}", "", "external", "s3"),
        ("x-freehold: {needs: {mail: {}}}", "", "external", "mail"),
        ("x-freehold: {egress: [names, office]}", "", "egress", "office"),
        ("volumes: ['invoices:/a']", "", "volume", "shop-invoices"),
        ("x-freehold: {name: blog}", "", "service", "blog"),
        ("", "gone: {image: app}", "service", "shop-gone"),
        ("ports: [80], x-freehold: {routes: [{path: /pay/card}]}", "", "route", "/pay/card"),
        ("ports: [80], x-freehold: {routes: [{path: /pay/, method: post}]}", "", "route", "/pay/"),
        ("ports: [80], x-freehold: {routes: [{host: Example.com}]}", "", "route", "example.com/"),
        ("ports: [80], x-freehold: {routes: [{host: pay.example.com, path: /a}]}", "", "route", "pay.example.com/a"),
        ("env_file: [{path: ../secrets.yml, required: false}]", "", "path", "../secrets.yml"),
    ],
)
def test_the_printed_line_grants_it(tmp_path: Path, web: str, others: str, kind: str, name: str) -> None:
    lines = printed_grants(planned(tmp_path, web, others))
    assert lines == [{"project": "shop", kind: name}]
    assert kind in specs.read(paths.ROLES / "service").options[GRANTS]["options"]
    assert not planned(tmp_path, web, others, replace(INVENTORY, grants=[{"project": "blog", kind: name}])).is_possible
    after = deployed(planned(tmp_path, web, others, replace(INVENTORY, grants=lines)))
    # Without the line, the next deploy is refused again. A route that it has takes nothing more.
    assert planned(tmp_path, web, others, after).is_possible == (kind == "route")


@pytest.mark.parametrize(
    "web",
    [
        f"x-freehold: {{needs: {{{', '.join(f'{kind}: {{}}' for kind in STORES)}}}}}",
        "x-freehold: {name: shop-site, needs: {postgres: {name: shop-main, extensions: [pg_trgm, vector]}}}",
        "volumes: ['files:/a'], x-freehold: {egress: [traces, identity]}",
        "ports: [80]",
        "ports: [80], x-freehold: {routes: [{path: /payments}, {host: shop.example.com, path: /pay/card}]}",
        "ports: [80], x-freehold: {routes: [{host: example.com, path: /shop}]}",
    ],
)
def test_its_own_needs_no_grant(tmp_path: Path, web: str) -> None:
    assert planned(tmp_path, web, "", deployed(planned(tmp_path, web))).is_possible


def test_each_key_is_judged_or_concerns_only_the_service() -> None:
    judged = {key.partition(".")[0] for key in uses.KEYS} | {"routes"}
    assert {*extension.REPLACING, *extension.COMBINED} == {*judged, "calls", *ONLY_ITS_OWN.split()}
    assert {kind for kind, need in KINDS.items() if "name" in keys(need)} <= set(grants.OWNED)
    assert set(grants.FREE["egress"].split()) == set(components.endpoints(components.PORTS))


@pytest.mark.parametrize("name", ["billing", "identity"])
def test_no_grant_gives_the_name_of_a_running_service(tmp_path: Path, name: str) -> None:
    inventory = replace(INVENTORY, grants=[{"project": "shop", "service": name}])
    plan = planned(tmp_path, f"x-freehold: {{name: {name}}}", "", inventory)
    assert f"STOP      [web] The name {name} is taken" in report.text(plan)


def test_the_backups_of_a_volume_are_no_bucket_of_a_project(tmp_path: Path) -> None:
    plan = planned(tmp_path, "x-freehold: {needs: {bucket: {}}}", name="volume")
    assert printed_grants(plan) == [{"project": "volume", "bucket": "volume-web"}]


def test_a_store_stays_with_its_project(tmp_path: Path) -> None:
    store = "api-db: {image: 'postgres:17'}"
    first = deployed(planned(tmp_path / "a", "", store))
    joined = {"name": "report", "routes": [], "needs": {"postgres": {"name": "shop-api-db"}}}
    assert planned(tmp_path / "a", "", store, replace(first, services=[*first.services, joined])).is_possible
    unused = deployed(planned(tmp_path / "a", "", "", first), first)
    plan = planned(tmp_path / "b", "", "db: {image: 'postgres:17'}", unused, "shop-api")
    assert "the database shop-api-db belongs to the project shop" in report.text(plan)


def test_another_file_cannot_take_the_name_of_a_project(tmp_path: Path) -> None:
    inventory = deployed(planned(tmp_path / "shop", ""))
    assert planned(tmp_path / "shop/deploy", "", "", inventory).is_possible
    assert printed_grants(planned(tmp_path / "blog", "", "", inventory)) == [{"project": "shop", "source": "~/blog"}]
    plan = planned(tmp_path / "blog", "", "", replace(inventory, grants=[{"project": "shop", "source": "~/b*"}]))
    assert (plan.is_possible, plan.owner.source) == (True, "~/shop")


def track(root: Path, url: str) -> None:
    """Make a folder a repository that tracks its files."""
    for words in (["init"], ["add", "."], *[["remote", "add", "origin", url]] * bool(url)):
        subprocess.run(["git", *words], cwd=root, check=True, capture_output=True)


@pytest.mark.skipif(not shutil.which("git"), reason="needs Git")
@pytest.mark.parametrize("url", [None, "", "https://example.com/stranger/shop"])
def test_another_folder_of_the_same_name_cannot_take_a_project(tmp_path: Path, url: str | None) -> None:
    inventory, other = deployed(planned(tmp_path / "shop", "")), tmp_path / "downloads [2]/shop"
    planned(other, "")
    if url is not None:
        track(other, url)
    lines = printed_grants(planned(other, "", "", inventory))
    plan = planned(other, "", "", replace(inventory, grants=lines))
    assert (plan.is_possible, plan.owner.source) == (True, "~/shop")


@pytest.mark.skipif(not shutil.which("git"), reason="needs Git")
@pytest.mark.parametrize("url", ["", "https://example.org/stranger/example.com"])
def test_folders_cannot_pass_for_a_remote(tmp_path: Path, url: str) -> None:
    inventory = replace(INVENTORY, owners={"shop": record.Owner("example.com/acme/shop")})
    planned(folder := tmp_path / "example.com/acme/shop", "")
    track(tmp_path / "example.com", url)
    assert not planned(folder, "", "", inventory).is_possible


def test_a_record_with_only_a_name_matches_no_folder(tmp_path: Path) -> None:
    plan = planned(tmp_path / "shop", "", "", replace(INVENTORY, owners={"shop": record.Owner("shop")}))
    assert printed_grants(plan) == [{"project": "shop", "source": "~/shop"}]


def test_another_operator_can_have_the_folder_at_the_same_place(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    inventory = deployed(planned(tmp_path / "shop", ""))
    monkeypatch.setenv("HOME", str(tmp_path / "kim"))
    assert planned(tmp_path / "kim/shop", "", "", inventory).is_possible
    assert origin.of(tmp_path / "shop/compose.yaml").source == str(tmp_path / "shop")


@pytest.mark.skipif(not shutil.which("git"), reason="needs Git")
@pytest.mark.parametrize(
    "url", ["git@example.com:Acme/all.git", "https://me:hunter2@example.com/acme/all", "ssh://example.com:22/acme/all/"]
)
def test_the_source_is_the_repository_once_it_tracks_the_file(tmp_path: Path, url: str) -> None:
    inventory = deployed(planned(tmp_path / "shop", ""))
    for words in (["init"], ["remote", "add", "origin", url], ["add", "."]):
        assert origin.of(tmp_path / "shop/compose.yaml").source == "~/shop"
        subprocess.run(["git", *words], cwd=tmp_path, check=True, capture_output=True)
    plan = planned(tmp_path / "shop", "env_file: [{path: ../all.env, required: false}]", "", inventory)
    assert (plan.is_possible, plan.owner.source) == (True, "example.com/acme/all/shop")


def test_files_of_the_controller(tmp_path: Path) -> None:
    folder = tmp_path / "shop"
    (folder / "state").mkdir(parents=True)
    for name in ("Dockerfile", "vault.yml", "shop/state/secrets.yml"):
        (tmp_path / name).touch()
    plan = planned(folder, "build: .., env_file: state/secrets.yml", "", replace(INVENTORY, folders=[folder / "state"]))
    wanted = {"..", "../Dockerfile", "state/secrets.yml"}
    assert {one["path"] for one in printed_grants(plan)} == wanted
    (folder / ".env").symlink_to("../vault.yml")
    assert printed_grants(planned(folder, "")) == [{"project": "shop", "path": "../vault.yml"}]


def test_a_build_folder_that_contains_the_state_folder_needs_a_grant(tmp_path: Path) -> None:
    """`COPY . .` would put the key of the certificate authority into the image."""
    (tmp_path / "Dockerfile").touch()
    inventory = replace(INVENTORY, folders=[tmp_path / ".state/production"])
    lines = printed_grants(planned(tmp_path, "build: .", "", inventory))
    assert lines == [{"project": "shop", "path": "."}]
    assert planned(tmp_path, "build: .", "", replace(inventory, grants=lines)).is_possible
    (tmp_path / "web").mkdir()
    assert planned(tmp_path, "build: {context: web, dockerfile: ../Dockerfile}", "", inventory).is_possible


@pytest.mark.parametrize(
    ("argument", "is_possible"),
    [
        ("PATH=bin:key=hunter2", False),
        ("LD_PRELOAD=./a.so key=hunter2", False),
        ("CONTAINERS_CONF=key=hunter2", False),
        ("SSH_ASKPASS=./hunter2", False),
        ("CONTAINER_SSHKEY=hunter2", False),
        ("PATH=/app/bin", True),
        ("NPM_TOKEN=hunter2", True),
        ("PIP_INDEX_URL=https://me:hunter2@example.com", True),
        ("https_proxy=http://me:hunter2@example.com", True),
    ],
)
def test_a_build_argument_is_no_setting_of_podman(tmp_path: Path, argument: str, is_possible: bool) -> None:
    """Podman gets an argument with a secret in its own environment, on the controller."""
    (tmp_path / "Dockerfile").touch()
    plan = planned(tmp_path, f"build: {{context: ., args: ['{argument}']}}")
    assert plan.is_possible == is_possible
    assert "hunter2" not in report.text(plan)


def test_a_project_without_a_record_keeps_only_what_nobody_else_has(tmp_path: Path) -> None:
    needs = {"postgres": {"name": "shop-db"}, "valkey": {"name": "sessions"}, "bucket": {"name": "billing"}}
    entry = {"name": "site", "routes": [], "needs": needs, "secrets": ["key"]}
    before = replace(INVENTORY, services=[*OTHERS, entry], projects={"shop": [entry]})
    plan = planned(tmp_path, f"x-freehold: {json.dumps(entry)}", "", before)
    assert printed_grants(plan) == [{"project": "shop", "secret": "key"}, {"project": "shop", "bucket": "billing"}]
    assert "It takes over site with their data" in report.text(plan)


def test_the_plan_shows_what_a_service_gets(tmp_path: Path) -> None:
    web = (
        "environment: [TOKEN], x-freehold: {secrets: [a], pre_deploy_secrets: [b], kind: tcp, port: 81, "
        "publish: {port: 82, allow: [0.0.0.0/0]}, needs: {postgres: {name: billing}, bucket: {public: true}, mail: {}}}"
    )
    known = replace(INVENTORY, secrets={"shop-web": {"OLD": "a", "SET": "b"}}, secrets_from_files={"shop-web": ["OLD"]})
    text = report.text(planned(tmp_path, web, "", known))
    assert "needs     bucket shop-web (public), mail on the external server mail, postgres billing\n" in text
    assert "variables TOKEN\n  secrets   a of the inventory, b of the inventory, SET from `freehold secrets`" in text
    assert "port 82 of the edge is open to 0.0.0.0/0\n" in text
    assert "variables of your shell: TOKEN.\n" in text


def test_the_record_keeps_the_owner_of_a_removed_project(tmp_path: Path) -> None:
    file, owner = tmp_path / "compose.yml", record.Owner("shop", {"service": ["shop-web"]})
    with record.changed(file, "shop", [], {}, owner), record.changed(file, "blog", [], {}):
        assert record.owners(file) == {"shop": owner}


@pytest.mark.parametrize(
    ("need", "kind", "wanted"),
    [
        ("bucket: {quota_mb: 0}", "quota_mb", 0),
        ("bucket: {quota_mb: '000'}", "quota_mb", 0),
        ("bucket: {quota_mb: 101}", "quota_mb", 101),
        ("rabbitmq: {queues: [a, b, c]}", "queues", 3),
    ],
)
def test_more_than_a_quota_of_the_inventory_needs_a_grant(tmp_path: Path, need: str, kind: str, wanted: int) -> None:
    web, limited = f"x-freehold: {{needs: {{{need}}}}}", replace(INVENTORY, quotas={"quota_mb": 100, "queues": 2})
    assert printed_grants(planned(tmp_path, web, "", limited)) == [{"project": "shop", kind: wanted}]
    assert kind in specs.read(paths.ROLES / "service").options[GRANTS]["options"]
    for project, granted, is_enough in [
        ("shop", wanted, True),
        ("shop", 0, True),
        ("shop", 1000, wanted > 0),
        ("shop", 1, False),
        ("shop", "all", False),
        ("blog", wanted, False),
    ]:
        inventory = replace(limited, grants=[{"project": project, kind: granted}])
        assert planned(tmp_path, web, "", inventory).is_possible == is_enough
    assert planned(tmp_path, web).is_possible  # an inventory without quotas


@pytest.mark.parametrize("needs", ["bucket: {}, rabbitmq: {}", "bucket: {quota_mb: 100}, rabbitmq: {queues: [a, b]}"])
def test_up_to_a_quota_needs_no_grant(tmp_path: Path, needs: str) -> None:
    limited = replace(INVENTORY, quotas={"quota_mb": 100, "queues": 2})
    assert planned(tmp_path, f"x-freehold: {{needs: {{{needs}}}}}", "", limited).is_possible


@pytest.mark.parametrize(
    ("more", "quotas"),
    [
        ("[rabbitmq]\nmq1", {"quota_mb": 5120, "queues": 100}),
        ("[postgres:vars]\nswift_default_quota_mb=0", {}),
        (
            "[postgres:vars]\nswift_default_quota_mb=50\n[rabbitmq]\nmq1 rabbitmq_queue_quota_mb=1",
            {"quota_mb": 50, "queues": 100},
        ),
    ],
)
def test_quotas_are_those_of_the_hosts_that_enforce_them(tmp_path: Path, more: str, quotas: dict[str, int]) -> None:
    (tmp_path / "hosts").write_text(
        f"[all:vars]\naddress=127.0.0.1\ntopology_url=https://example.com\ntopology_state_dir={tmp_path}/state\n"
        f"[app]\nweb1\n[postgres]\ndata1\n{more}\n"
    )
    assert Inventory.read(os.path.relpath(tmp_path, paths.project() / "inventories")).quotas == quotas
