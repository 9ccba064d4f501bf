"""What the controller does for backups: times, the recovery sheet, and its own encrypted state."""

import os
import time
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path

import pytest

from freehold.errors import UserError
from freehold.inventory import inventory_cache, resolved
from freehold.operations.backup import backups, recovery, recovery_sheet, restore
from freehold.operations.backup.recovery_sheet import Sheet
from freehold.state import controller_state
from tests.support import plugins

PLACE = {"url": "sftp://keeper@example.org/shop", "private_key": "-----BEGIN\nä: #{{ x }}\n", "host_key": "007"}


@pytest.fixture
def in_berlin() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
        time.tzset()
        yield
    time.tzset()


@pytest.mark.usefixtures("in_berlin")
@pytest.mark.parametrize(
    "text",
    [
        "2025-01-05 14:30",
        " 2025-01-05  14:30:00\n",
        "2025-01-05t13:30z",
        "2025-01-05 13:30 utc",
        "2025-01-05 08:30 -05",
    ],
)
def test_a_time_means_the_same_in_each_spelling(text: str) -> None:
    assert restore.moment(text) == 1736083800


@pytest.mark.usefixtures("in_berlin")
@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("2025-01-05", "must be a time such as"),
        ("2025-01-05+01:00", "must be a time such as"),
        ("0001-01-01 00:00", "must be a time such as"),
        ("2025-01-05 14:30 EST", "must be a time such as"),
        ("2025-10-26 02:30", "clocks changed"),
        ("2999-01-01 00:00", "must be in the past"),
    ],
)
def test_a_time_is_never_guessed(text: str, reason: str) -> None:
    with pytest.raises(UserError, match=reason):
        restore.moment(text)


@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")])
def test_a_sheet_is_read_as_another_program_saved_it(tmp_path: Path, encoding: str, newline: str) -> None:
    sheet = Sheet("production", "0123", PLACE)
    file = sheet.write(tmp_path)
    assert file.stat().st_mode & 0o077 == 0
    file.write_text(file.read_text(), encoding=encoding, newline=newline)
    assert Sheet.read(file) == sheet


def test_backups_are_complete_only_with_a_confirmed_sheet_of_their_place(tmp_path: Path) -> None:
    variables = dict(zip(recovery_sheet.VARIABLES, (PLACE, "words", ["node1"], tmp_path), strict=True))
    sheet = Sheet.of("production", variables)
    file = sheet.write(tmp_path)
    with pytest.raises(UserError, match="must be the code"):
        sheet.confirm(tmp_path, "yes")
    assert recovery_sheet.gap(variables) == recovery_sheet.UNCONFIRMED
    sheet.confirm(tmp_path, file.read_text().split()[-1].upper())
    assert (recovery_sheet.gap(variables), file.exists()) == ("", False)
    assert recovery_sheet.gap(variables | {"backup_offsite": PLACE | {"url": "new"}}) == recovery_sheet.UNCONFIRMED
    assert recovery_sheet.gap(variables | {"backup_offsite": {}}) == recovery_sheet.NO_OFFSITE
    assert recovery_sheet.gap(variables | {"topology_backup_hosts": []}) == recovery_sheet.OFF


def test_the_state_comes_back_only_with_its_passphrase_and_replaces_nothing(tmp_path: Path) -> None:
    for name in (
        "inventory/hosts.yml",
        "inventory/.git/HEAD",
        "state/pki/ca.key",
        "state/hosts.json",
        "new/hosts.json",
    ):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch(0o600)
        (tmp_path / name).write_text(name)
    text = controller_state.encrypt(controller_state.collect(tmp_path / "inventory", tmp_path / "state", []), "right")
    with pytest.raises(UserError, match="does not open"):
        controller_state.decrypt(text, "wrong")
    content = controller_state.decrypt(text, "right")
    assert list(content["inventory"]) == ["hosts.yml"]
    controller_state.write(tmp_path / "new", content["state"])
    key = tmp_path / "new/pki/ca.key"
    assert (key.read_text(), key.stat().st_mode & 0o777) == ("state/pki/ca.key", 0o600)
    assert (tmp_path / "new/hosts.json").read_text() == "new/hosts.json"


def test_an_inventory_that_is_too_large_for_every_backup_is_refused(tmp_path: Path) -> None:
    with (tmp_path / "image.tar").open("wb") as file:
        file.truncate(1 << 40)
    with pytest.raises(UserError, match="at most 16 MB"):
        controller_state.collect(tmp_path, tmp_path, [])


@pytest.mark.parametrize(
    ("host", "acl"),
    [
        ("s3.eu-central-1.amazonaws.com", "bucket-owner-full-control"),
        ("S3.cn-north-1.amazonaws.com.cn", "bucket-owner-full-control"),
        ("account.r2.cloudflarestorage.com", "private"),
    ],
)
def test_uploads_have_an_acl_that_the_provider_accepts_and_ask_for_no_version(host: str, acl: str) -> None:
    place = {"url": f"https://{host}/bucket/folder", "access_key": "a", "secret_key": "b"}
    rclone = plugins.load("filter/backup_places").backup_places({"offsite": place}, "")["places"]["offsite"]["rclone"]
    assert (rclone["acl"], rclone["no_head"]) == (acl, "true")


def test_a_recovery_as_of_a_time_is_refused_for_sftp_before_it_asks_a_server(tmp_path: Path) -> None:
    file = Sheet("production", "0123", PLACE).write(tmp_path)
    with pytest.raises(UserError, match="SFTP has no versions"):
        recovery.recover(file, ["127.0.0.1"], "root", "", "", as_of=1736083800)


def test_a_sheet_names_what_an_inventory_must_change_to_reach_its_place() -> None:
    sheet = Sheet("production", "0123", PLACE)
    assert sheet.differences(Sheet("", "", PLACE | {"private_key": PLACE["private_key"].strip()})) == []
    assert sheet.differences(Sheet("", "", PLACE | {"host_key": "old", "ca": "x"})) == ["ca", "host_key"]


def test_each_host_gives_an_answer_or_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The stand-in for ssh runs the command here, after a greeting."""
    scripts = {
        "ssh": 'export HOST=${@: -2:1}; [ $HOST = dead ] && exit 255; echo Welcome; sh -c "${@: -1}"',
        "sudo": 'shift; "$@"',
        "program": '[ $HOST = good ] || { printf "no place\\nsee the log" >&2; exit 1; }; echo "[\\"$2\\"]"',
    }
    for name, text in scripts.items():
        (tmp_path / name).write_text(f"#!/bin/bash\n{text}\n")
        (tmp_path / name).chmod(0o755)
    hosts = {name: resolved.Host("", "a", [], ["ssh", name]) for name in ("good", "bad", "dead")}
    settings = {"hosts": [*hosts], "has_offsite": False, "has_sftp": False, "gap": ""}
    platform = asdict(resolved.Platform(hosts, {}, "", "", "", [], ""))
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(inventory_cache, "read", lambda *_: [settings, platform])
    monkeypatch.setattr(backups, "PROGRAM", str(tmp_path / "program"))
    errors = ["bad: no place\nsee the log", "dead: does not answer over SSH"]
    assert backups.Backups("lab").ask(hosts, "copy", "--place=a b") == ({"good": ["--place=a b"]}, errors)
    (tmp_path / "program").unlink()
    assert backups.Backups("lab").ask(["good"], "copy")[1][0].startswith("good: backups are not installed. Run ")
