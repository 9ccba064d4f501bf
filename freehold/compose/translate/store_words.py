"""Read the command of a PostgreSQL or a Redis as the shell and the server do."""

import re
import shlex
from collections.abc import Callable, Mapping, Sequence

_FILLED = r"\$(?:([A-Za-z_]\w*+)|\{([A-Za-z_]\w*)(?::?\?[^}'\"]*)?\}|\((?:cat |< ?)(/[\w./-]+)\))"
_QUOTED = rf"""'[^']*'|"(?:[^"$`\\]|{_FILLED})*+\""""


def of_script(script: str, variables: Mapping[str, str], read: Callable[[str], str]) -> list[str] | None:
    """Return the words of a script that is one plain command, or None. `read` returns the text of a file."""

    def value(found: re.Match[str]) -> str:
        return read(found[3]).rstrip("\n") if found[3] else variables.get(found[1] or found[2], "")

    def literal(found: re.Match[str]) -> str:
        text = found[0]
        if text[0] == "$":  # without quotes, a value can be several words
            return re.sub(r"[^ \t\n]+", lambda word: shlex.quote(word[0]), re.sub(_FILLED, value, text))
        if text[0] == '"':
            return shlex.quote(re.sub(_FILLED, value, text[1:-1]))
        return text if text[0] == "'" else ""

    special = rf"{_QUOTED}|{_FILLED}|(?<= )\\\n"
    if not re.fullmatch(rf"(?:[\w \t@%+=:,./*!^-]|{special})*+", script := script.strip()):
        return None
    return shlex.split(re.sub(special, literal, script))


def postgres_options(words: Sequence[str]) -> dict[str, str]:
    """Return the options of postgres or initdb, with _ instead of -. Other words have an empty name."""
    found, rest = {}, list(words)
    while rest:
        option = re.fullmatch(r"(?s)--([\w.-]+)(?:=(.*))?|-([A-Za-z])(.+)?", word := rest.pop(0))
        name, value = (option[1] or option[3], option[2] if option[1] else option[4]) if option else ("", word)
        if value is None:
            value = rest.pop(0) if rest and not rest[0].startswith("-") else ""
        if name == "c":
            name, _, value = value.partition("=")
        found[{"p": "port"}.get(name, name).strip().lower().replace("-", "_")] = value
    return found


def valkey_options(words: Sequence[str]) -> dict[str, str | None]:
    """Return options such as `--name value`. Words before the first one have an empty name."""
    options: list[tuple[str, list[str]]] = [("", [])]
    for word in words:
        if re.match("--[A-Za-z]", word) and options[-1] != ("requirepass", []):
            options.append((word[2:], []))
        else:
            options[-1][1].append(word)
    found: dict[str, str | None] = {}
    for name, values in options:
        # The server reads a name with its value in one word as a line of its file.
        found |= {name.lower(): " ".join(values)} if values and " " not in name else valkey_lines(name)
    return found


def valkey_lines(text: str) -> dict[str, str | None]:
    """Return the settings in the text of a file. A value with an escape or a stray quote is None."""
    found: dict[str, str | None] = {}
    for name, value in re.findall(r"(?m)^[ \t]*([^#\s]\S*)[ \t]*(.*)", text):
        plain = re.fullmatch(r""""([^"\\]*)"|'([^'\\]*)'|([^'"]*)""", value.strip())
        found[name.lower()] = "".join(plain.groups("")) if plain else None
    return found
