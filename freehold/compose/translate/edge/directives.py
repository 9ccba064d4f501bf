"""Split the settings of nginx or Caddy into directives."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count

# Each finds a comment, the end of a directive, a text in quotes, or a word.
NGINX = re.compile(r"""#.*|([{};])|"((?:\\.|[^"\\])*)"?|'((?:\\.|[^'\\])*)'?|((?:\$\{|\\.|[^\s{;])+)""")
CADDY = re.compile(r"""#.*|([{}](?!\S)|\n)|"((?:\\.|[^"\\])*)"?|`([^`]*)`?|(\S+)""")
MAX_DEPTH, MAX_INCLUDES = 20, 200

type Loader = Callable[[str], list[Directive] | None]


@dataclass
class Directive:
    """The words of a directive, and the directives in its braces."""

    words: list[str]
    inner: list[Directive] = field(default_factory=list)

    @property
    def name(self) -> str:
        """Return its first word."""
        return next(iter(self.words), "")

    def __str__(self) -> str:
        """Return it in one line, such as `a b {c d;e;}`. Signs in a word become ?, so they cannot pass for others."""
        line = " ".join(re.sub(r"[\s;]|^[{}]$", "?", word) for word in self.words)
        return f"{line} {{{''.join(f'{one};' for one in self.inner)}}}" if self.inner else line


def split(text: str, tokens: re.Pattern[str]) -> list[Directive]:
    """Return the directives of a text."""
    stack, words = [Directive([])], list[str]()
    for found in tokens.finditer(text + "\n"):
        if not (end := found[1]):
            words += [found[found.lastindex]] if found.lastindex else []
            continue
        if words or end == "{":
            stack[-1].inner.append(Directive(words))
            words = []
        if end == "{" and len(stack) < MAX_DEPTH:
            stack.append(stack[-1].inner[-1])
        elif end == "}" and stack[1:]:
            stack.pop()
    return stack[0].inner + [Directive(words)] * bool(words)


def walk(found: Sequence[Directive]) -> Iterator[Directive]:
    """Yield directives and all that they contain."""
    for one in found:
        yield one
        yield from walk(one.inner)


def included(found: Sequence[Directive], name: str, load: Loader) -> list[Directive]:
    """Return directives with what `load` has for each `NAME PLACE`. One stays if that is None, or if it never ends."""
    counter = count()

    def expand(some: Sequence[Directive], depth: int) -> Iterator[Directive]:
        for one in some:
            is_include = one.name == name and len(one.words) == 2 and depth < MAX_DEPTH
            if is_include and next(counter) < MAX_INCLUDES and (loaded := load(one.words[1])) is not None:
                yield from expand(loaded, depth + 1)
            else:
                yield Directive(one.words, [*expand(one.inner, depth + 1)])

    return [*expand(found, 0)]


def unknown(found: Sequence[Directive], known: str) -> list[str]:
    """Return the names of the directives that have none of the known forms."""
    return [one.name or "{" for one in found if not re.fullmatch(known, str(one))]
