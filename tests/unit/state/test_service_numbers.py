"""A service without a `number` gets one, keeps it, and nobody gets it afterwards."""

from pathlib import Path
from typing import Any

import pytest

from freehold.errors import UserError
from freehold.state import controller_state, shared_state
from freehold.state.service_numbers import CHOICES, FILE, numbered, record


def converge(folder: Path, **numbers: object) -> dict[str, Any]:
    """Return the numbers that site.yml uses, and record them."""
    entries = [{"name": name} | ({} if number is None else {"number": number}) for name, number in numbers.items()]
    services = numbered(entries, str(folder))
    record(services, str(folder))
    return {one["name"]: one["number"] for one in services}


def test_a_number_stays_when_others_come_and_go(tmp_path: Path) -> None:
    assert converge(tmp_path, a=None, b=None, own=102) == {"a": 101, "b": 103, "own": 102}
    assert converge(tmp_path, c=None, b=None) == {"c": 104, "b": 103}
    assert converge(tmp_path, d=None, a=None, own=None) == {"d": 105, "a": 101, "own": 102}


def test_a_changed_number_is_not_chosen_again(tmp_path: Path) -> None:
    converge(tmp_path, a=None)
    converge(tmp_path, a=7)
    assert converge(tmp_path, a=None, b=None) == {"a": 7, "b": 102}


def test_a_renamed_service_may_keep_its_number(tmp_path: Path) -> None:
    converge(tmp_path, old=3)
    assert converge(tmp_path, new=3) == {"new": 3}
    assert converge(tmp_path, new=None, old=None) == {"new": 3, "old": 101}


@pytest.mark.parametrize("wrong", [101, 0, 201, "three", [3]])
def test_a_refused_inventory_leaves_the_record_alone(tmp_path: Path, wrong: object) -> None:
    converge(tmp_path, a=None)
    before = (tmp_path / FILE).read_bytes()
    assert converge(tmp_path, a=None, b=wrong, c=None) == {"a": 101, "b": wrong, "c": 102}
    assert (tmp_path / FILE).read_bytes() == before


def test_no_number_is_left(tmp_path: Path) -> None:
    assert sorted(converge(tmp_path, **{f"s{n}": None for n in CHOICES}).values()) == list(range(1, 201))
    with pytest.raises(UserError, match="Give late the `number` of a removed service"):
        converge(tmp_path, late=None)


@pytest.mark.parametrize("text", ["", "[]", '{"shop": 3}'])
def test_a_damaged_record_is_not_replaced(tmp_path: Path, text: str) -> None:
    (tmp_path / FILE).write_text(text, encoding="utf-8")
    with pytest.raises(UserError, match="is damaged"):
        converge(tmp_path, a=None)


def test_a_second_controller_and_a_backup_get_the_record(tmp_path: Path) -> None:
    first, second = (shared_state.SharedState(tmp_path / name, "passphrase") for name in ("first", "second"))
    converge(first.folder, a=None, b=None)
    (first.folder / "pki").mkdir()
    for name in (shared_state.KEY, shared_state.AUTHORITIES):
        (first.folder / name).write_text(name, encoding="utf-8")
    second.take([first.copy()])
    assert converge(second.folder, c=None, b=None) == {"c": 103, "b": 102}
    assert FILE in controller_state.collect(second.folder, first.folder, [])["state"]
    earlier = {"version": 1 << 40, "files": {shared_state.KEY: "a2V5", shared_state.AUTHORITIES: "Y2E="}}
    assert second.take([controller_state.encrypt(earlier, "passphrase")])
    assert converge(second.folder, c=None) == {"c": 103}
