"""Read Compose files and their variables, and write the inventory's file."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from freehold.compose import document, record
from freehold.compose.variables import Variables
from freehold.errors import UserError

BOMB = "a0: &a0 []\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}, *a{n}]\n" for n in range(25))


@pytest.mark.parametrize("name", document.NAMES)
def test_scalars_stay_as_written(tmp_path: Path, name: str) -> None:
    text = "\ufeffx-a: &a {b: no, c: 1}\r\nservices: {c: [22:22, 0644, 1.10, $A, $B], <<: *a}\r\n"
    (tmp_path / name).write_bytes(text.encode())
    (tmp_path / ".env").write_bytes("\ufeffA=file\r\nB=file\r\n".encode())
    found = document.read(tmp_path, {"B": "shell"}).content["services"]
    assert found == {"b": "no", "c": ["22:22", "0644", "1.10", "file", "shell"]}


def test_variables_are_filled_in() -> None:
    variables = Variables({"A": "$a", "E": ""})
    text = "$A|$$A|${E:-d}|${E-d}|${N:-${A}}|${A:+y}|${N+y}|${A:-${N?}}|$U|5$"
    assert variables.fill(text, "") == "$a|$A|d||$a|y||$a||5$"
    assert variables.unset == {"U"}


def test_files_of_variables(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / ".env"
    file.write_text("# c\nexport A = a#b # c\n\nB='$A #'\nC=\"$A\\n\\$A\" # c\nD= # c\nE\nF", "utf-8")
    # Unlike a dict, the real environment refuses keys that are not texts.
    for name in "ABCDF":
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("E", "e")
    assert Variables(os.environ).read(file) == {"A": "a#b", "B": "$A #", "C": "a#b\n$A", "D": "", "E": "e"}


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("compose.yaml", "", "must have a mapping"),
        ("compose.yaml", "a: hunter2: b", "line 1: invalid YAML"),
        ("compose.yaml", "a: 1\na: 2", "only once"),
        ("compose.yaml", "a: hunter2${", "write a variable as"),
        ("compose.yaml", "a: ${A:?}", "set the variable A"),
        ("compose.yaml", "a: &a [*a]", "too large"),
        pytest.param("compose.yaml", BOMB, "too large", id="aliases"),
        pytest.param("compose.yaml", "#" * 2**21, "too large", id="size"),
        pytest.param(".env", "A=a\n" + "A=$A$A\n" * 40, "too large", id="variables"),
        (".env", "\nA='hunter2", "line 2: write NAME=value"),
    ],
)
def test_a_wrong_file_is_refused_without_its_text(tmp_path: Path, name: str, text: str, message: str) -> None:
    (tmp_path / "compose.yaml").touch()
    (tmp_path / name).write_text(text, "utf-8")
    with pytest.raises(UserError, match=message) as error:
        document.read(tmp_path, {})
    assert "hunter2" not in str(error.value).replace(str(tmp_path), "")


def test_the_record_keeps_other_projects_and_is_restored(tmp_path: Path) -> None:
    file = tmp_path / "compose.yml"
    entries = [{"archive": record.archive(Path("a.tar")), "settings": {"archive": "{{ 1 }}", "B": "no"}}]
    with pytest.raises(UserError), record.changed(file, "a", entries, {"a-web": ["KEY"]}):
        raise UserError
    assert not file.exists()
    with record.changed(file, "a", entries, {"a-web": ["KEY"]}), record.changed(file, "b", entries, {}):
        text = file.read_text("utf-8")
    assert text.count("!unsafe") == text.count("!unsafe '{{ 1 }}'") == 2
    with pytest.raises(UserError), record.changed(file, "a", [], {}):
        raise UserError
    assert record.read(file) == {"a": entries, "b": entries}
    assert record.read(file, record.NAMES) == {"a-web": ["KEY"]}
