"""The tables of docs/reference/variables.md: the variables of all roles, by subject."""

import json
import re
from collections.abc import Iterator
from typing import Any

from freehold import paths
from freehold.dev.markdown import PLACE, code, described, fill, head, row
from freehold.errors import UserError
from freehold.state import specs

PAGE = paths.HOME / "docs/reference/variables.md"
LONGEST_DEFAULT = 40
SENTENCE = re.compile(r"(?<=[.]) (?=[A-Z`])")
# The default of a variable that another one can set, too.
FALLBACK = re.compile(r"\{\{ \w+ \| default\('?(.*?)'?\) \}\}")


def page() -> str:
    """Return the page with tables of the variables that exist.

    The comment before a table names roles and single variables. A variable is in the table that names it, or else in
    the first one that names its role.

    Raises:
        UserError: no table names one of the roles with variables, or one names what does not exist.
    """
    roles = {role.name: role for role in specs.roles() if role.options}
    owners = {variable: role for role in reversed(roles.values()) for variable in role.options}
    named = [name for place in PLACE.finditer(PAGE.read_text(encoding="utf-8")) for name in place[2].split()]
    if wrong := set(roles).difference(named) | set(named).difference(roles, owners):
        listed = ", ".join(sorted(wrong))
        raise UserError(f"{paths.short(PAGE)}: tables must name all roles, and nothing that does not exist ({listed})")
    shown = set(named)

    def table(names: str) -> Iterator[str]:
        yield from head("variable", "type", "default", "meaning")
        for name in names.split():
            if name in owners:
                yield _variable(owners[name], name)
                continue
            for variable in roles[name].options:
                if variable not in shown:
                    shown.add(variable)
                    yield _variable(roles[name], variable)

    return fill(PAGE, table)


def _variable(role: specs.Role, name: str) -> str:
    option = role.options[name]
    meaning = SENTENCE.split(described(option))[0]
    return row(f"[`{name}`](../../roles/{role.name}/README.md)", specs.kind(option), _default(option), meaning)


def _default(option: dict[str, Any]) -> str:
    if option.get("no_log"):
        return "secret"
    if option.get("required"):
        return "required"
    value = option.get("default", "")
    text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    if other := FALLBACK.fullmatch(text):
        return code(other[1])
    if "{{" in text and (len(text) > LONGEST_DEFAULT or "__" in text):  # these are names that only roles use
        return "computed"
    if len(text) > LONGEST_DEFAULT and not isinstance(value, str):
        return "1 entry" if len(value) == 1 else f"{len(value)} entries"
    return code(text if len(text) <= LONGEST_DEFAULT else f"{text[:LONGEST_DEFAULT]}…")
