"""`remove --project` changes the record and chooses the data. tests/system/platform/test_compose.py runs the plays."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from freehold.compose import record
from freehold.connect import playbooks
from freehold.deploy import removal
from freehold.errors import UserError
from freehold.operations.platform import converge
from freehold.operations.platform.broken import Broken

WEB = {
    "name": "shop-web",
    "needs": {"postgres": {"name": "shop-db"}, "bucket": {}, "valkey": {"name": "granted"}},
    "volumes": ["shop-db:/data"],
}
NAMES = {"bucket": ["shop-web"], "postgres": ["shop-db"], "service": ["shop-web"], "volume": ["shop-db"]}
OWNER = record.Owner("example.org/shop", NAMES, [], "shop.example.org")
USED_BY = {"postgres": {"shop-db": ["shop-web"]}, "bucket": {"shop-web": ["shop-web", "blog-web"]}, "volume": {}}


@dataclass
class Platform:
    """The record, and the plays that have run. One of them can fail."""

    file: Path
    failing: str = ""
    plays: list[Any] = field(default_factory=list)

    def play(self, _: str, name: str, variables: dict[str, Any] | None = None) -> None:
        """Note a play."""
        assert "shop" not in record.read(self.file)
        if name == self.failing:
            raise UserError(f"{name} failed")
        self.plays.append((variables["service"], variables["kinds"]) if variables else name)

    def write(self, project: str, entries: list[dict[str, Any]], owner: record.Owner | None) -> None:
        """Record a deploy."""
        with record.changed(self.file, project, entries, {entries[0]["name"]: ["KEY"]}, owner):
            pass


@pytest.fixture
def platform(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Platform:
    found = Platform(tmp_path / "compose.yml")
    monkeypatch.setattr(record, "file_of", lambda _: found.file)
    monkeypatch.setattr(playbooks, "first", lambda *_: {"topology_needs": {"used_by": USED_BY}})
    monkeypatch.setattr(playbooks, "state_folder", lambda _: tmp_path)
    monkeypatch.setattr(playbooks, "play", found.play)

    def apply(name: str) -> Broken:
        found.play(name, "site")
        return Broken()

    monkeypatch.setattr(converge, "apply", apply)
    found.write("blog", [{"name": "blog-web"}], record.Owner("blog"))
    return found


@pytest.mark.parametrize("owner", [OWNER, None], ids=["recorded", "unrecorded"])
def test_its_data_stays_and_remains_its_own(
    platform: Platform, owner: record.Owner | None, capsys: pytest.CaptureFixture[str]
) -> None:
    blog = record.read(platform.file)
    platform.write("shop", [WEB], owner)
    removal.remove("production", "shop", delete_data=False, confirm="production")
    assert (platform.plays, record.read(platform.file)) == (["validate", "site"], blog)
    assert record.owners(platform.file)["shop"] == (owner or record.Owner(names=NAMES))
    assert "remove shop --project --delete-data" in capsys.readouterr().out


@pytest.mark.parametrize("failing", ["site", "remove"])
def test_it_continues_after_a_failure_and_spares_what_others_use(platform: Platform, failing: str) -> None:
    platform.write("shop", [WEB], OWNER)
    platform.failing = failing
    with pytest.raises(UserError, match="failed"):
        removal.remove("production", "shop", delete_data=True, confirm="production")
    platform.failing, platform.plays = "", []
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(USED_BY, "postgres", {})
        removal.remove("production", "shop", delete_data=True, confirm="production")
    assert platform.plays == ["validate", "site", ("shop-db", ["postgres", "volume"])]


@pytest.mark.parametrize(
    ("project", "confirm", "failing", "reason"),
    [
        ("shop-web", "production", "", "must be a Compose project: blog, shop"),
        ("shop", "", "", "must be the name of the environment"),
        ("shop", "production", "validate", "validate failed"),
    ],
)
@pytest.mark.parametrize("delete_data", [False, True])
def test_a_refusal_changes_nothing(
    platform: Platform, *, project: str, confirm: str, failing: str, reason: str, delete_data: bool
) -> None:
    platform.write("shop", [WEB], OWNER)
    before, platform.failing = platform.file.read_bytes(), failing
    with pytest.raises(UserError, match=reason):
        removal.remove("production", project, delete_data=delete_data, confirm=confirm)
    assert (platform.file.read_bytes(), platform.plays) == (before, [])
