"""Generated Markdown: rows of tables, tables between the prose of a page, and descriptions of argument specs."""

import re
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

# A generated table stands between two comments, of which the first says what it has.
PLACE = re.compile(r"(<!-- table: ([\w\s]+?) -->\n).*?(?=<!-- end -->)", re.DOTALL)
# Ansible's markup for code, such as C(freehold status). The code can contain pairs of parentheses.
CODE = re.compile(r"\bC\(((?:[^()]|\([^()]*\))*)\)")


def fill(page: Path, table: Callable[[str], Iterable[str]]) -> str:
    """Return a page with the tables that `table` makes from the comments before them."""
    text = page.read_text(encoding="utf-8")
    return PLACE.sub(lambda place: "\n".join([place[1], *table(place[2]), "", ""]), text)


def row(*cells: str) -> str:
    """Return a row of a table, each cell on one line."""
    return f"| {' | '.join(' '.join(cell.split()).replace('|', chr(92) + '|') for cell in cells)} |"


def head(*cells: str) -> list[str]:
    """Return the first row of a table, and the line below it."""
    return [row(*cells), "|" + "---|" * len(cells)]


def code(text: object) -> str:
    """Return a text as code, and nothing for an empty one."""
    return f"`{text}`" if text or text == 0 else ""


def converted(text: str) -> str:
    """Return a text of argument specs on one line, with its code in backticks."""
    return CODE.sub(r"`\1`", " ".join(text.split()))


def described(option: dict[str, Any]) -> str:
    """Return the description of an option."""
    text = option.get("description", "")
    return converted(" ".join(text) if isinstance(text, list) else text)
