"""The forms that a single value can have: how it is read, and what users are told when it is wrong."""

import math
import re
from collections.abc import Callable, Mapping
from typing import Any

import msgspec


class Form(msgspec.Struct, frozen=True, eq=False):
    """`read` returns the typed value, or raises ValueError or TypeError. `right` completes "KEY must be ..."."""

    read: Callable[[Any], Any]
    right: str
    # What a JSON Schema can say about it, next to its type.
    schema: Mapping[str, object] = {}
    # Whether a message may show the wrong value.
    is_shown: bool = True
    # Whether a wrong text stays in the section instead of the default, so that later messages can name it.
    is_kept: bool = False
    # Whether the key must be given. Its default then only stands in for a wrong value, so that all checks still run.
    is_required: bool = False
    # What stands between "must" and `right`.
    verb: str = "be"

    def but(self, **changes: object) -> Form:
        """Return a form that differs in these fields."""
        return msgspec.structs.replace(self, **changes)

    def or_empty(self, empty: object = "") -> Form:
        """Return a form that also accepts an empty value or false, and reads it as `empty`."""
        return self.but(read=lambda value: self.read(value) if value else empty)

    def at_least_zero(self) -> Form:
        """Return a form that reads a negative number as 0. For a limit, both mean none."""
        return self.but(read=lambda value: max(self.read(value), 0))

    def in_any_case(self) -> Form:
        """Return a form that reads a value in lower case and without spaces around it."""
        return self.but(read=lambda value: self.read(str(value).strip().lower()))


def text(pattern: str, right: str) -> Form:
    """Return the form of a text that matches a pattern as a whole. A number counts as its digits."""

    def read(value: object) -> str:
        if isinstance(value, Mapping | list | bool) or not re.fullmatch(pattern, str(value)):
            raise ValueError(value)
        return str(value)

    return Form(read, right)


def optional_text(pattern: str, right: str) -> Form:
    """Return the form of a text that may be empty. A wrong one is kept, because its default would mean too much."""
    return text(pattern, right).or_empty().but(is_kept=True)


def number(low: int, high: int | None = None, right: str = "") -> Form:
    """Return the form of a whole number from `low` to `high`, which may be written as a text."""

    def read(value: object) -> int:
        found = int(text("[0-9]{1,12}", "").read(str(value).strip()))
        if found < low or (high is not None and found > high):
            raise ValueError(value)
        return found

    if high is None:
        return Form(read, right or f"a number, {low} or more", {"minimum": low})
    return Form(read, right or f"from {low} to {high}", {"minimum": low, "maximum": high})


def choice(*words: str) -> Form:
    """Return the form of one of these words."""
    right = f"{', '.join(words[:-1])} or {words[-1]}"
    return Form(text("|".join(map(re.escape, words)), right).read, right, {"enum": list(words)})


def one_of(*words: str) -> Form:
    """Return the form of one of these words, in any case."""
    return choice(*words).in_any_case().but(right=f"one of {', '.join(words)}")


def as_list(value: object) -> list[Any]:
    """Return a list as it is, and any other value as a list of one."""
    return value if isinstance(value, list) else [value]


def some(item: Form, right: str, *, low: int = 0, high: float = math.inf) -> Form:
    """Return the form of a list with `low` to `high` items. A single item needs no list."""

    def read(values: object) -> tuple[Any, ...]:
        if not low <= len(as_list(values)) <= high:
            raise ValueError(values)
        return tuple(map(item.read, as_list(values)))

    return Form(read, right)


def list_of(item: Form, right: str) -> Form:
    """Return the form of a list that is refused as a whole if one item is wrong."""

    def read(values: object) -> tuple[Any, ...]:
        if not isinstance(values, list):
            raise TypeError(values)
        return tuple(map(item.read, values))

    return Form(read, right)


def mapping_of(item: Form, right: str) -> Form:
    """Return the form of a mapping whose keys users choose. It is refused as a whole if one value is wrong."""

    def read(values: object) -> dict[str, Any]:
        if not isinstance(values, Mapping):
            raise TypeError(values)
        return {str(name): item.read(value) for name, value in values.items()}

    return Form(read, right)


def is_true(value: object) -> bool:
    """Return whether a value is one of Ansible's spellings of true. `SWITCH` also refuses what is not false."""
    return str(value).strip().lower() in ("true", "yes", "on", "y", "t", "1", "1.0")


def _switch(value: object) -> bool:
    if not is_true(value) and str(value).strip().lower() not in ("false", "no", "off", "n", "f", "0", "0.0"):
        raise ValueError(value)
    return is_true(value)


def _decimal(value: object) -> float:
    """Return a number. One that is no text stays as it is, so that 512.0 is the same in files that already have it."""
    if value is False:  # such as `retries: no`
        return 0
    digits = text(r"[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)", "").read(value)
    return value if isinstance(value, int | float) else float(digits) if "." in digits else int(digits)


def _whole(value: object) -> float:
    if (found := _decimal(value)) % 1:
        raise ValueError(value)
    return found


def visible(value: object) -> str:
    """Return a value in one line, with escapes for the characters that a terminal would not show."""
    return "".join(sign if sign.isprintable() else ascii(sign)[1:-1] for sign in str(value))


NAME_PATTERN = "[a-z][a-z0-9-]{0,39}"
NAME = text(NAME_PATTERN, "at most 40 lowercase letters, digits and hyphens, starting with a letter")
TEXT = text("(?s).*", "a text")
STRIPPED = Form(lambda value: str(value).strip(), "")
SWITCH = Form(_switch, "true or false")
DECIMAL = Form(_decimal, "a number")
WHOLE = Form(_whole, "a whole number")
# Also null. YAML reads words of a command such as 10 and null as no texts, and units have those without quotes.
ANYTHING = Form(lambda value: value, "")
