"""Generated pages match what they describe."""

import re
from pathlib import Path

import pytest

from freehold import cli
from freehold.dev import docs, variable_docs
from freehold.errors import UserError
from freehold.state import specs


def test_generated_pages_are_current() -> None:
    """`make docs` would change nothing."""
    assert [str(path) for path in docs.outdated(cli.freehold)] == [], "run `make docs` and commit what it wrote"


def test_every_variable_is_listed_once() -> None:
    """Also one that several roles have."""
    listed = re.findall(r"^\| \[`(\w+)`\]", variable_docs.page(), re.MULTILINE)
    assert sorted(listed) == sorted({name for role in specs.roles() for name in role.options})


def test_a_role_without_a_table_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """So that its variables are not missing on the page."""
    page = tmp_path / "variables.md"
    page.write_text(
        variable_docs.PAGE.read_text(encoding="utf-8").replace("<!-- table: valkey -->", ""), encoding="utf-8"
    )
    monkeypatch.setattr(variable_docs, "PAGE", page)
    with pytest.raises(UserError, match=r"must name all roles.*\(valkey\)"):
        variable_docs.page()
