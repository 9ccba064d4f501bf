"""Options and arguments of commands. Each has a type, and an example for help and errors."""

import math
import re
import shlex
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import rich_click as click
from click.shell_completion import CompletionItem
from rich_click.rich_parameter import RichArgument, RichOption, RichParameter

from freehold.errors import UserError


class Described(RichParameter):
    """A parameter with an example. The example of a command has the usual ones."""

    def __init__(self, *names: Any, example: str = "", is_usual: bool = True, **attributes: Any) -> None:  # noqa: ANN401
        super().__init__(*names, **attributes)
        self.example, self.is_usual = example, is_usual

    def get_error_hint(self, ctx: click.Context | None) -> str:
        """Return the option, or the name of the argument."""
        return self.opts[0] if isinstance(self, click.Option) else self.human_readable_name

    def typed(self) -> str:
        """Return the parameter with its example, as users type it."""
        if not isinstance(self, click.Option):
            return self.example
        return self.opts[0] if self.is_flag else f"{self.opts[0]} {shlex.quote(self.example)}"


class Option(Described, RichOption):
    """A parameter with a name, such as `--since 15m`. A text that is left out is empty, unless `default` is None."""

    def __init__(self, names: list[str], **attributes: Any) -> None:  # noqa: ANN401
        if not attributes.get("is_flag") and isinstance(attributes.get("type"), Text | OneOf | None):
            attributes.setdefault("default", "")
        super().__init__(names, **attributes)


class Argument(Described, RichArgument):
    """A parameter without a name, such as the host in `freehold ssh node1`."""


class Number(click.ParamType[float]):
    """A number from `low` to `high`, without `low` itself if it must be above."""

    def __init__(self, low: float, high: float = math.inf, *, above: bool = False, whole: bool = False) -> None:
        self.name = "integer" if whole else "number"
        self.low, self.high, self.above, self.whole = low, high, above, whole
        limits = (
            f"from {low:g} to {high:g}" if high < math.inf else f"above {low:g}" if above else f"of {low:g} or more"
        )
        self.wanted = f"a{' whole' if whole else ''} number {limits}"

    def convert(self, value: str | float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Return the number."""
        try:
            number = int(value) if self.whole else float(value)
        except ValueError:
            number = math.nan
        too_low = number <= self.low if self.above else number < self.low
        if not math.isfinite(number) or too_low or number > self.high:
            self.fail(f"must be {self.wanted} (it is {value})", param, ctx)
        return number


class Text(click.ParamType[str]):
    """A text of a certain form. An empty text is the same as none."""

    def __init__(self, name: str, pattern: str, wanted: str) -> None:
        self.name, self.pattern, self.wanted = name, pattern, wanted

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Return the text."""
        if value and not re.fullmatch(self.pattern, value):
            self.fail(f"must {self.wanted} (it is {value})", param, ctx)
        return value


class OneOf(click.ParamType[str]):
    """One of some names, which are looked up only when they are needed. An empty text is the same as none.

    If `names` returns a mapping, its values describe the names in `--help`.
    """

    def __init__(self, name: str, names: Callable[[], Iterable[str]]) -> None:
        self.name, self.names = name, names

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Return the name."""
        if value and value not in (known := list(self.names())):
            self.fail(f"must be one of {', '.join(known)} (it is {value})", param, ctx)
        return value

    def described(self) -> dict[str, str]:
        """Return the names with their descriptions, if they have any."""
        names = self._found()
        return dict(names) if isinstance(names, Mapping) else {}

    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        """Return the names that begin with what was typed."""
        return [CompletionItem(name) for name in self._found() if name.startswith(incomplete)]

    def _found(self) -> Iterable[str]:
        """Return the names, or none outside of a project: help and completion work everywhere."""
        try:
            return self.names()
        except UserError:
            return ()


class SomeOf(click.ParamType[list[str]]):
    """Some of the names, separated by commas or spaces."""

    def __init__(self, name: str, names: Callable[[], Iterable[str]]) -> None:
        self.name, self.one = name, OneOf(name, names)

    def convert(self, value: str | list[str], param: click.Parameter | None, ctx: click.Context | None) -> list[str]:
        """Return the names, each once."""
        words = value.replace(",", " ").lower().split() if isinstance(value, str) else value
        return [self.one.convert(word, param, ctx) for word in dict.fromkeys(words)]

    def described(self) -> dict[str, str]:
        """Return the names with their descriptions, if they have any."""
        return self.one.described()

    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        """Return the list with its last name completed."""
        before, comma, last = incomplete.rpartition(",")
        return [CompletionItem(f"{before}{comma}{item.value}") for item in self.one.shell_complete(ctx, param, last)]
