"""What `freehold init --hosts` asks."""

import io
import sys
from pathlib import Path

import pytest
import rich_click as click

from freehold import cli, paths
from freehold.errors import UserError, WrongValueError
from freehold.operations.init import new_inventory, project, questions

GIVEN = {"inventory": "shop", "hosts": "a,b,c", "user": "root", "domain": "example.com", "alerts": "none", "claim": ""}
GIVEN |= {"offsite": "none", "offsite_region": "", "mail_server": "", "mail_user": ""}
URL = "https://s3.example.com/backups/shop"
VIP = "203.0.113.20"


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.mark.parametrize(
    ("options", "typed", "claim"),
    [
        ({"vip": None}, f"{VIP}\n Hetzner \n", "hetzner"),
        ({"vip": None}, f"{VIP}\n~/move\n", "{home}/move"),
        ({"vip": None}, f"{VIP}\n\n", ""),
        ({"vip": None}, "\n", ""),
        ({"vip": VIP}, "", ""),
        ({"vip": VIP, "claim": "None"}, "", ""),
    ],
)
def test_a_typed_address_can_be_a_floating_one(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, options: dict[str, str | None], typed: str, claim: str
) -> None:
    (tmp_path / "move").touch()
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("CLAIM_TOKEN", "token")
    monkeypatch.setattr(sys, "stdin", Terminal(typed))
    wishes = questions.ask({**GIVEN, **options})
    assert wishes.claim == claim.format(home=tmp_path)
    assert wishes.secrets == ({"keepalived_claim_token": "token"} if claim else {})


@pytest.mark.parametrize(("vip", "claim", "words"), [(VIP, "ovh", "ovh is not a file"), ("dns", "hetzner", "--vip")])
def test_a_claim_that_cannot_work_is_refused(monkeypatch: pytest.MonkeyPatch, vip: str, claim: str, words: str) -> None:
    monkeypatch.setenv("CLAIM_TOKEN", "token")
    with pytest.raises(WrongValueError, match=words):
        questions.ask({**GIVEN, "vip": vip, "claim": claim})


def test_alerts_and_off_site_storage_need_an_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    """Enter alone repeats the question. The sample shop is no question."""
    monkeypatch.setenv("OFFSITE_ACCESS_KEY", "a")
    monkeypatch.setenv("OFFSITE_SECRET_KEY", "b")
    monkeypatch.setattr(sys, "stdin", Terminal(f"\n\nhttps://example.com/hook\n\n{URL}\nfsn1\n"))
    wishes = questions.ask({**GIVEN, "vip": VIP, "alerts": None, "offsite": None})
    assert (wishes.alerts, wishes.sample_shop) == ("https://example.com/hook", False)
    assert wishes.secrets == {"backup_offsite": {"url": URL, "region": "fsn1", "access_key": "a", "secret_key": "b"}}


def test_off_site_storage_can_come_from_a_file(tmp_path: Path) -> None:
    (file := tmp_path / "place.yml").write_text("backup_offsite: {url: 'sftp://a@example.com/b', host_key: 007}")
    place = questions.ask({**GIVEN, "vip": VIP, "offsite": str(file)}).secrets["backup_offsite"]
    assert place == {"url": "sftp://a@example.com/b", "host_key": "007"}
    file.write_text("[a list]")
    for wrong in (str(file), "https://s3.example.com", "https://key:hidden@s3.example.com/bucket"):
        with pytest.raises(WrongValueError, match="HOST/BUCKET") as error:
            questions.ask({**GIVEN, "vip": VIP, "offsite": wrong})
        assert "hidden" not in str(error.value)


@pytest.mark.parametrize(
    ("options", "named"),
    [
        (dict.fromkeys(("domain", "vip", "alerts", "offsite")), "--domain --vip --alerts --offsite"),
        (
            {"vip": None, "claim": "hetzner", "alerts": "a@example.com", "mail_user": "a", "offsite": URL},
            "--vip --mail-server CLAIM_TOKEN MAIL_PASSWORD OFFSITE_ACCESS_KEY OFFSITE_SECRET_KEY",
        ),
    ],
)
def test_all_that_is_missing_is_named_at_once(
    monkeypatch: pytest.MonkeyPatch, options: dict[str, str | None], named: str
) -> None:
    monkeypatch.setattr(sys, "stdin", io.StringIO())
    for name in questions.SECRETS:
        monkeypatch.delenv(name, raising=False)
    with pytest.raises(click.UsageError) as error:
        questions.ask({**GIVEN, **options})
    assert [line.split()[1].rstrip(".") for line in error.value.message.splitlines()] == named.split()


@pytest.mark.parametrize("name", [[], ["new"], ["."]])
def test_a_failed_init_leaves_nothing(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, name: list[str]) -> None:
    def no_answer(*_: object) -> None:
        assert list(tmp_path.rglob("ansible.cfg"))
        raise UserError("no answer")

    (tmp_path / ".git").mkdir()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    monkeypatch.setattr(project, "is_wanted_here", lambda: True)
    monkeypatch.setattr(new_inventory, "survey", no_answer)
    words = ["--hosts=192.0.2.1", "--domain=example.com", "--vip=dns", "--alerts=none", "--offsite=none"]
    command = cli.freehold.commands["init"]
    with pytest.raises(UserError, match="no answer"), command.make_context("init", [*name, *words]) as context:
        command.invoke(context)
    assert [path.name for path in tmp_path.iterdir()] == [".git"]
