"""What a Compose file has before its variables are filled in, and before the files that it names are opened."""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

# The keys that have variables, as a mapping or as a list of NAME=value.
PAIRS = ("environment", "args", "settings")
# YAML has more line breaks than other texts.
_LINE = re.compile("[^\n\r\x85\u2028\u2029]*(?:\r\n|[\n\r\x85\u2028\u2029]|\\Z)")
_MARKER = re.compile(r"(---|\.\.\.)(?=[ \t\n\r\x85\u2028\u2029]|\Z)")
_VERSION = re.compile(r"\A((?:[ \t]*(?:#[^\n\r\x85\u2028\u2029]*)?\r?\n)*+)%YAML ")


def as_extensions(text: str) -> str:
    """Return a Compose file with each document of a text below a key x-NUMBER, in which Compose follows nothing.

    Each line of the text moves down by one.
    """
    lines = ["x-0:\n"]
    for line in filter(None, _LINE.findall(_VERSION.sub(r"\1#", text))):
        lines.append(f"x-{len(lines)}:{line[3:]}" if _MARKER.match(line) else f" {line}")
    return "".join(lines)


def documents(printed: Mapping[str, Any]) -> list[Any]:
    """Return the documents in what Compose has made of `as_extensions`."""
    keys = sorted((key for key in printed if key.startswith("x-")), key=lambda key: int(key.removeprefix("x-")))
    return [printed[key] for key in keys if printed[key]]


def names_in(text: str) -> list[str]:
    """Return the variables that a text names."""
    return [name for name in re.findall(r"\$\$|\$\{?([A-Za-z_]\w*)", text, re.ASCII) if name]


def variables(value: object, key: str = "") -> Iterator[str]:
    """Yield the variables that a part of a file reads, also those that it gives only by their names."""
    if isinstance(value, dict):
        for name, item in value.items():
            yield from [name] if key in PAIRS and item is None else variables(item, name)
    elif isinstance(value, list):
        for item in value:
            is_bare = key in PAIRS and isinstance(item, str) and not re.search("[=$]", item)
            yield from [item] if is_bare else variables(item)
    elif isinstance(value, str):
        yield from names_in(value)


def items(values: Iterable[Any]) -> list[Any]:
    """Return the items of lists, and the other values themselves."""
    return [item for value in values for item in (value if isinstance(value, list) else [value])]


def below(values: Iterable[Any], key: str | None = None) -> list[Any]:
    """Return the values of a key, or of all keys."""
    return [item for one in values if isinstance(one, dict) for name, item in one.items() if key in (None, name)]


def texts(values: Iterable[Any]) -> list[str]:
    """Return the texts among values and the items of their lists."""
    return [one for one in items(values) if isinstance(one, str)]
