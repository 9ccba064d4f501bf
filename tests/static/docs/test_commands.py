"""Pages show one way to run a command, `freehold COMMAND`, and only commands and options that exist."""

import re

import pytest
import rich_click as click

from freehold.cli import freehold
from freehold.dev.testing import tracked
from tests import ROOT

PAGES = tracked("*.md")
FIRST_STEPS = {"README.md": {"make", "make up", "make test"}, "docs/start/servers.md": {"make venv"}}
CODE = re.compile(r"^ *```\w*\n(.*?)^ *```|<!--.*?-->|`([^`]+)`|^ {4,}([^`\n]+)$", re.DOTALL | re.MULTILINE)
# A program at the start of a line, or after what starts another command.
START = r"(?:^|\$\(|&& |\| |/bin/|^(?:[A-Z_]+=\S+ )+)"
MAKE = re.compile(rf"{START}(make(?: [a-z-]+|$))")
FREEHOLD = re.compile(rf"{START}freehold ([a-z][^|<>#;&)]*)")


def code(text: str) -> list[str]:
    """Return the lines of code of a page. Code in a sentence is one line, wherever the page is wrapped."""
    lines: list[str] = []
    for block, inline, indented in CODE.findall(text):
        lines += block.splitlines() or [inline or indented]
    return [" ".join(line.split()) for line in lines]


def unknown(line: str) -> list[str]:
    """Return the words after `freehold` that are none of its commands and options."""
    words = line.partition(" -- ")[0].split()
    command: click.Command = freehold
    while isinstance(command, click.Group) and words and not words[0].startswith("-"):
        name = words.pop(0)
        if name not in command.commands:
            return [name]
        command = command.commands[name]
    known = {"--help", *(name for parameter in command.params for name in parameter.opts)}
    return [word for word in words if word.startswith("--") and word not in known]


@pytest.mark.parametrize("page", PAGES)
def test_commands_and_their_options_exist(page: str) -> None:
    lines = [found for line in code((ROOT / page).read_text(encoding="utf-8")) for found in FREEHOLD.findall(line)]
    assert {line: words for line in lines if (words := unknown(line))} == {}


@pytest.mark.parametrize("page", [page for page in PAGES if not page.startswith("docs/contributing")])
def test_make_is_only_for_the_first_steps_and_for_contributors(page: str) -> None:
    """Users of the package have no Makefile."""
    lines = code((ROOT / page).read_text(encoding="utf-8"))
    assert {found for line in lines for found in MAKE.findall(line)} == FIRST_STEPS.get(page, set())


def test_commands_are_found_wherever_a_page_has_code() -> None:
    page = "We make it. Run `make\nup`.\n\n    A=1 make down\n\n```sh\nT=$(make token)\n```\n<!-- `make docs` -->"
    assert [found for line in code(page) for found in MAKE.findall(line)] == ["make up", "make down", "make token"]


def test_a_wrong_command_or_option_is_found() -> None:
    lines = ("stauts", "lab power-off node1", "logs --snice 1h", "run shop -- ls --all")
    assert [unknown(line) for line in lines] == [["stauts"], ["power-off"], ["--snice"], []]
