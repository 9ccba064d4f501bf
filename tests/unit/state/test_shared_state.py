"""Which version of the shared state wins, and that no file is lost."""

import secrets
from pathlib import Path

import pytest

from freehold.state.shared_state import AUTHORITIES, KEY, SharedState

PASSPHRASE = secrets.token_hex()


def controller(folder: Path, key: str = "", passphrase: str = PASSPHRASE) -> SharedState:
    """Return a state folder, with an authority if there is a key."""
    (folder / "pki").mkdir(parents=True)
    if key:
        (folder / KEY).write_text(key)
        (folder / AUTHORITIES).write_text(f"certificate of {key}")
    return SharedState(folder, passphrase)


def test_a_change_travels_in_both_directions_and_an_old_copy_does_not_undo_it(tmp_path: Path) -> None:
    """A host that was off still has an old copy."""
    one, other = controller(tmp_path / "one", "key"), controller(tmp_path / "other")
    (one.folder / "pki/next.key").write_text("next")
    old = one.copy()
    assert other.take([old, ""]) == [KEY, AUTHORITIES, "pki/next.key"]
    assert not other.has_changed()
    (other.folder / "pki/next.key").replace(other.folder / KEY)
    assert other.has_changed()
    assert other.take([old]) == []
    new = other.copy()
    assert (one.is_behind(new), other.is_behind(old)) == (True, False)
    assert one.take([old, new, old]) == [KEY, "pki/next.key"]
    assert (one.folder / KEY).read_text() == "next"
    assert not (one.folder / "pki/next.key").exists()
    assert one.take([old]) == []
    assert not (one.folder / "before-sharing").exists()


def test_files_that_were_never_shared_are_kept(tmp_path: Path) -> None:
    """The hosts' version wins, because they trust its authority."""
    one, other = controller(tmp_path / "one", "key"), controller(tmp_path / "other", "own key")
    other.take([one.copy()])
    assert (other.folder / KEY).read_text() == "key"
    assert [file.read_text() for file in other.folder.glob(f"before-sharing/*/{KEY}")] == ["own key"]


def test_a_lost_key_comes_back(tmp_path: Path) -> None:
    """Its loss is not a change to share."""
    one = controller(tmp_path, "key")
    copy = one.copy()
    (tmp_path / KEY).unlink()
    assert one.copy() == ""
    assert one.take([copy]) == [KEY]


@pytest.mark.parametrize("passphrase", ["", "that of another environment"])
def test_only_the_passphrase_opens_a_copy(tmp_path: Path, passphrase: str) -> None:
    """Hosts do not have it, so they can neither read a copy nor forge one."""
    copy = controller(tmp_path / "one", "key").copy()
    assert controller(tmp_path / "other", passphrase=passphrase).take([copy, "damaged"]) == []


def test_an_outdated_passphrase_is_noticed_and_a_new_one_is_accepted(tmp_path: Path) -> None:
    """The controller that rotates finds the copies from before. New hosts have none."""
    old, new = controller(tmp_path / "old", "key"), controller(tmp_path / "new", "key", "a new passphrase")
    assert old.is_shut_out([new.copy(), ""], [])
    assert not new.is_shut_out([old.copy()], [PASSPHRASE])
    assert not old.is_shut_out(["", ""], [])
