"""Read the values of a Compose file, each in all its forms. Errors name the key, since a value may be secret."""

import math
import re
import shlex
from dataclasses import dataclass
from typing import Any

from freehold.errors import UserError
from freehold.model.forms import SWITCH, visible

NUMBER = r"(?:[0-9]{1,15}(?:\.[0-9]*)?|\.[0-9]+)"
SECONDS = {"us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}


@dataclass(frozen=True)
class Fields:
    """A mapping of the file, and where it is."""

    values: dict[str, Any]
    place: str

    def wrong(self, key: str, right: str) -> UserError:
        """Return the error for a value of the wrong form."""
        return UserError(visible(f"{self.place}{key} must be {right}."))

    def text(self, key: str, pattern: str = "(?s).*", right: str = "a text") -> str:
        """Return a text, which is empty if the key is missing."""
        value = self.values.get(key) or ""
        if not isinstance(value, str) or (value and not re.fullmatch(pattern, value)):
            raise self.wrong(key, right)
        return value

    def flag(self, key: str, *, default: bool = False) -> bool:
        """Return true or false."""
        try:
            return bool(SWITCH.read(self.values.get(key) or default))
        except ValueError:
            raise self.wrong(key, SWITCH.right) from None

    def below(self, key: str, short: str = "") -> Fields:
        """Return a mapping. A text instead of it is the value of the key `short`."""
        value = self.values.get(key) or {}
        if short and isinstance(value, str):
            value = {short: value}
        if not isinstance(value, dict):
            raise self.wrong(key, "a mapping")
        return Fields(value, f"{self.place}{key}.")

    def each(self, key: str, short: str = "") -> list[Fields]:
        """Return the items of a list, as `below` does."""
        value = self.values.get(key) or []
        items = value if isinstance(value, list) else [value]
        return [Fields({key: item}, self.place).below(key, short) for item in items]

    def texts(self, key: str) -> list[str]:
        """Return a list of texts, a single text as a list, or the keys of a mapping."""
        value = self.values.get(key) or []
        items = [value] if isinstance(value, str) else list(value)
        if not all(isinstance(item, str) for item in items):
            raise self.wrong(key, "a list of texts")
        return items

    def words(self, key: str) -> list[str]:
        """Return the words of a command."""
        try:
            return self.texts(key) if isinstance(self.values.get(key), list) else shlex.split(self.text(key))
        except ValueError:
            raise self.wrong(key, "a command in which each quote is closed") from None

    def pairs(self, key: str) -> dict[str, str | None]:
        """Return variables from a mapping or a list of NAME=value. A name alone has None."""
        if isinstance(given := self.values.get(key), dict):
            return {name: None if given[name] is None else self.below(key).text(name) for name in given}
        found: dict[str, str | None] = {}
        for item in self.texts(key):
            name, sign, value = item.partition("=")
            found[name] = value if sign else None
        return found

    def number(self, key: str) -> float:
        """Return a number, or 0."""
        return float(self.text(key, NUMBER, "a number such as 0.5") or 0)

    def mebibytes(self, key: str) -> int:
        """Return a size, or 0."""
        text = self.text(key, rf"(?i){NUMBER} ?([kmg]i?)?b?", "a size such as 512m").lower().rstrip("ib") or "0"
        return math.ceil(float(text.rstrip("kmg")) * 1024.0 ** ("kmg".find(text[-1]) - 1))

    def seconds(self, key: str) -> int:
        """Return a duration, or 0."""
        part = f"({NUMBER})({'|'.join(SECONDS)})"
        text = self.text(key, f"0|({part})+", "a duration such as 1m30s")
        return math.ceil(sum(float(number) * SECONDS[unit] for number, unit in re.findall(part, text)))
