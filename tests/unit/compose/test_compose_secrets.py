"""No value of a variable, no file and no command is readable in compose.yml, whatever it looks like."""

import base64
import json
import os
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import settings as trials
from hypothesis import strategies as st

from freehold.compose import record
from freehold.compose.plan import Plan
from freehold.compose.translate import settings
from freehold.errors import UserError
from freehold.inventory.vault import Vault
from freehold.model.files import VARIABLES
from freehold.operations.services import remote
from freehold.state import compose_entries
from freehold.state.compose_entries import EARLIER_KEYS, KEY
from tests.unit.compose.projects import Shop, entries, said

WEB = {"name": "shop-web", "image": "shop@1", "settings": {"A": "hunter2"}, "command": ["run"]}
FORMAT_1 = """---
topology_compose_services:
  blog:
  - archive: "{{ query('fileglob', 'a.tar') | join }}"
    name: blog-web
    settings: {A: !unsafe '{{ hunter2 }}', B: 'no'}
    files: [{path: /a, content: hunter2}, {path: /b, secret: FILE_B}]
    needs: {postgres: {name: blog-db, init: [{name: a.sql, content: hunter2}]}}
compose_secret_names: {blog-web: [FILE_B]}
"""
BLOG = {
    "archive": "{{ query('fileglob', 'a.tar') | join }}",
    "name": "blog-web",
    "settings": {"A": "{{ hunter2 }}", "B": "no"},
    "files": [{"path": "/a", "content": "hunter2"}, {"path": "/b", "secret": "FILE_B"}],
    "needs": {"postgres": {"name": "blog-db", "init": [{"name": "a.sql", "content": "hunter2"}]}},
}
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text() | st.just(f"{compose_entries.MARK}YQ=="),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=6,
)


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return compose.yml of an inventory whose vault has no key yet."""
    (tmp_path / "ansible.cfg").write_text("")
    monkeypatch.setenv("FREEHOLD_PROJECT", str(tmp_path))
    (found := tmp_path / "inventories/live/group_vars/all/compose.yml").parent.mkdir(parents=True)
    found.with_name("vault.yml").write_text("needs_secret: made-up\n")
    return found


def write(file: Path, project: str, *found: dict[str, Any]) -> str:
    """Write the entries of a project, and return the file's text."""
    with record.changed(file, project, list(found), {}):
        return file.read_text("utf-8")


@pytest.mark.parametrize(
    "keys",
    [
        "environment: {STORE: 'pg://db:5432?u=shop&p=hunter2&d=shop'}",
        """environment: {SHOP_CONFIG: '{"user": "shop", "word": "hunter2"}'}""",
        'environment: {a.b: hunter2, MOTD: "hunter2\\nb"}',
        "env_file: a.env",
        "volumes: ['./userlist.txt:/etc/userlist.txt:ro']",
        "command: run --licence $TOKEN",
        "entrypoint: [sh, -c, 'run hunter2']",
        "working_dir: /hunter2",
        "x-freehold: {schedules: [{name: a, cron: '0 * * * *', command: [curl, $TOKEN]}]}",
        "x-freehold: {needs: {postgres: {init: [{name: a.sql, content: hunter2}]}}}",
    ],
)
def test_a_deploy_writes_nothing_readable(shop: Shop, file: Path, keys: str) -> None:
    shop.write({"a.env": "A=hunter2", "userlist.txt": '"shop" "hunter2"'})
    plan = shop.plan(f"web: {{image: app, {keys}}}")
    entry = entries(plan)["web"]
    assert "hunter2" in str(entry)
    assert not plan.questions
    assert "hunter2" not in write(file, "shop", entry)
    assert record.read(file) == {"shop": [json.loads(json.dumps(entry))]}


def test_a_binary_file_is_encrypted(shop: Shop, file: Path) -> None:
    shop.write({"signing.p12": (content := b"\0\1\2\xffmade up, no key\0")})
    entry = shop.entries("web: {image: app, volumes: ['./signing.p12:/srv/signing.p12:ro']}")["web"]
    assert base64.b64encode(content).decode() not in write(file, "shop", entry)
    assert base64.b64decode(record.read(file)["shop"][0]["files"][0]["base64"]) == content


def test_an_unknown_key_is_encrypted_and_names_stay_readable(file: Path) -> None:
    need = {"name": "shop-db", "trusted": True, "new": {"password": "hunter2"}}
    assert "hunter2" not in write(file, "shop", WEB | {"new": "hunter2", "needs": {"postgres": need}})
    (entry,) = record.written(file)["shop"]
    assert (entry["name"], entry["image"], entry["needs"]["postgres"]["name"]) == ("shop-web", "shop@1", "shop-db")


def test_the_file_changes_only_where_an_entry_does(file: Path) -> None:
    first, vault = write(file, "shop", WEB), file.with_name("vault.yml").read_text()
    assert write(file, "shop", dict(reversed(WEB.items()))) == first
    changed = set(write(file, "shop", WEB | {"settings": {"A": "b"}}).splitlines()) - set(first.splitlines())
    assert [line.split()[0] for line in changed] == ["settings:"]
    assert file.with_name("vault.yml").read_text() == vault


@pytest.mark.parametrize(
    ("owners", "owner"),
    [
        ("", None),
        ("{source: a, names: {service: [blog-web]}}", record.Owner("a", {"service": ["blog-web"]})),
        ("{source: a, names: {}, files: [b.yml]}", record.Owner("a", {}, ["b.yml"])),
        ("{source: a, names: {}, files: [], defaults: standard, domain: c}", record.Owner("a", domain="c")),
    ],
    ids=["1", "2", "3", "4"],
)
def test_earlier_formats_open_whole_and_are_encrypted_at_the_next_write(
    file: Path, owners: str, owner: record.Owner | None
) -> None:
    file.write_text(FORMAT_1 + f"compose_projects: {{blog: {owners}}}\n" * bool(owners))
    assert (record.read(file), record.owners(file).get("blog")) == ({"blog": [BLOG]}, owner)
    text = write(file, "shop", WEB)
    assert not [word for word in ("hunter2", "defaults", "!unsafe") if word in text]
    assert (record.read(file), record.owners(file).get("blog")) == ({"blog": [BLOG], "shop": [WEB]}, owner)
    assert record.read(file, record.NAMES) == {"blog-web": ["FILE_B"]}


def test_another_key_stops_before_anything_is_written(file: Path) -> None:
    text = write(file, "shop", WEB)
    for key in ("another", None):
        Vault("live").change({KEY: key})
        with pytest.raises(UserError, match=f"{KEY} of the vault does not decrypt `command` of shop-web"):
            write(file, "blog", BLOG)
        assert (file.read_text(), Vault("live").values.get(KEY)) == (text, key)


def test_a_value_works_only_in_its_place(file: Path) -> None:
    file.write_text(write(file, "shop", WEB).replace("shop-web", "shop-other"))
    with pytest.raises(UserError, match="does not decrypt"):
        record.read(file)


def test_after_a_rotation_the_next_write_needs_no_earlier_key(file: Path) -> None:
    write(file, "shop", WEB)
    Vault("live").change({KEY: "new", EARLIER_KEYS: [Vault("live").values[KEY]]})
    assert record.read(file) == {"shop": [WEB]}
    write(file, "blog", BLOG)
    Vault("live").change({EARLIER_KEYS: None})
    assert record.read(file) == {"blog": [BLOG], "shop": [WEB]}


def test_each_lab_has_its_own_projects(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (file.parents[2] / "state.yml").write_text("plugin: freehold.platform.lab_state\n")
    for name in ("one", "two"):
        monkeypatch.setenv("FREEHOLD_LAB", name)
        (state := file.parents[4] / ".state" / name).mkdir(parents=True)
        (state / "secrets.yml").write_text("needs_secret: made-up\n")
        assert "hunter2" not in write(file, name, WEB)
        assert record.read(file) == {name: [WEB]}
    monkeypatch.setenv("FREEHOLD_LAB", "one")
    assert record.read(file) == {"one": [WEB]}


@trials(derandomize=True, max_examples=100, deadline=None, database=None)
@given(st.dictionaries(st.sampled_from(["settings", "needs", "calls", "other"]), VALUES))
def test_each_entry_comes_back(entry: dict[str, Any]) -> None:
    stored = compose_entries.encrypted("shop", [entry], lambda: "key")
    assert compose_entries.decrypted("shop", stored, lambda: ["", "other", "key"]) == [entry]


def test_each_variable_arrives_as_it_is(shop: Shop) -> None:
    wanted = {"db.password": "a", "Log:Level": "b", "2FA": "c", "EMPTY": "", "LINES": "a\nb\n", "LONG": "d" * 70000}
    entry = shop.entries(f"web: {{image: app, environment: {json.dumps(wanted)}}}")["web"]
    assert settings.variables(entry) == wanted
    assert [one["variable"] for one in entry["files"]] == ["LINES", "LONG"]


def test_a_shell_gets_the_variables_that_are_files(tmp_path: Path) -> None:
    wanted = {"LINES": "a '$b'\n\n", "a.b": "{gateway}"}
    for name, value in wanted.items():
        (tmp_path / name).write_text(value)
    first = [word.replace(VARIABLES, str(tmp_path)) for word in remote.WITH_VARIABLES]
    printed = subprocess.check_output([*first, "printenv", "-0", *wanted], env={"PATH": os.defpath}, text=True)
    assert printed.split("\0")[:-1] == [*wanted.values()]


def test_placeholders_count_only_where_freehold_is_meant(shop: Shop) -> None:
    entry = shop.entries(
        "web: {image: app, environment: {A: 'a {gateway}', B: '{needs.x.y}', C: '{gateway}', Q: 'amqp://mq'},"
        "x-freehold: {settings: {C: '{gateway}:$TOKEN'}}}, mq: {image: rabbitmq, x-freehold: {replace: rabbitmq}}"
    )["web"]
    assert entry["settings"] == {"C": "{gateway}:hunter2", "Q": "{needs.rabbitmq.url}"}
    assert {one["variable"]: one["content"] for one in entry["files"]} == {"A": "a {gateway}", "B": "{needs.x.y}"}


def planned(shop: Shop, variables: str) -> Plan:
    """Return the plan for a service with these variables."""
    return shop.plan(f"web: {{image: app, environment: {{{variables}}}}}")


def test_the_plan_names_the_variables_that_change(shop: Shop) -> None:
    shop.deploy(planned(shop, 'SAME: a, A: a, B: "a\\nb", OLD: a'))
    assert "Variables" not in said(planned(shop, 'SAME: a, A: a, B: "a\\nb", OLD: a'), "note")
    notes = said(planned(shop, "SAME: a, A: $TOKEN, B: b, NEW: a"), "note")
    assert all(f"Variables that are {one}." in notes for one in ("changed: A, B", "new: NEW", "removed: OLD"))


@pytest.mark.parametrize("from_file", [["KEY"], []])
def test_a_deploy_asks_before_it_replaces_a_secret_of_the_vault(shop: Shop, from_file: list[str]) -> None:
    shop.deploy(planned(shop, ""))
    stored = {"shop-web": {"KEY": "new", "OTHER": "a"}}
    shop.inventory = replace(shop.inventory, secrets=stored, secrets_from_files={"shop-web": from_file})
    (question,) = (plan := planned(shop, "KEY: $TOKEN")).questions
    assert "KEY, instead of the other value in the vault?" in question
    assert plan.applications[0].other_secrets == ["OTHER"]
    same = planned(shop, "KEY: new")
    assert (same.questions, "Variables" in said(same, "note")) == ([], False)
