"""Texts that users read avoid the wordings of words.txt, so that each thing has the name that people search for."""

import ast
import functools
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from tests import ROOT

WORDS = Path(__file__).with_name("words.txt")
# Code and link targets: their words are not ours to choose.
CODE = re.compile(
    r"^```.*?^```|^ {4}.*?$|`[^`\n]+`|\]\([^)]+\)|<!--.*?-->|\bC\([^)]+\)|\{\{.*?\}\}", re.DOTALL | re.MULTILINE
)
INDENT = re.compile(r"^ +", re.MULTILINE)
VALUE = "`...`"  # what a message has in place of a computed value
NAME = "name: "
LOADER = yaml.CSafeLoader

Text = tuple[Path, int, str]  # file, number of the first line, text


@functools.cache
def wordings() -> list[tuple[bool, re.Pattern[str], str]]:
    """Return each line of words.txt: whether it is for names only, the pattern, and what to write instead."""
    found = []
    for line in WORDS.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            words, _, better = line.partition(" -> ")
            assert better, f"{WORDS.name}: `{line}` has no replacement"
            pattern = words.removeprefix(NAME).replace(" ", r"\s+")
            start = r"\A" if words.startswith(NAME) else r"(?<![\w.-])"
            found.append(
                (words.startswith(NAME), re.compile(rf"{start}(?:{pattern})(?![\w-]|\.\w)", re.IGNORECASE), better)
            )
    return found


def pages(*patterns: str) -> Iterator[Text]:
    """Yield Markdown pages."""
    for path in (path for pattern in patterns for path in sorted(ROOT.glob(pattern))):
        yield path, 1, path.read_text(encoding="utf-8")


def values(wanted: Callable[[str, int], bool], *patterns: str) -> Iterator[Text]:
    """Yield the values in YAML files whose key, and its place among the keys of a list's entry, are wanted."""

    def walk(node: yaml.Node, entry: bool = False) -> Iterator[tuple[int, str]]:
        if isinstance(node, yaml.SequenceNode):
            for child in node.value:
                yield from walk(child, entry=True)
        elif isinstance(node, yaml.MappingNode):
            for place, (key, value) in enumerate(node.value):
                if isinstance(value, yaml.ScalarNode) and wanted(key.value, place if entry else -1):
                    yield value.start_mark.line + 1, value.value
                yield from walk(value)

    for path in (path for pattern in patterns for path in sorted(ROOT.glob(pattern))):
        if node := yaml.compose(path.read_text(encoding="utf-8"), Loader=LOADER):
            yield from ((path, line, text) for line, text in walk(node))


def names() -> Iterator[Text]:
    """Yield the names of plays, tasks and handlers."""
    files = ("ansible/**/*.yml", "roles/*/tasks/**/*.yml", "roles/*/handlers/*.yml", "roles/*/molecule/**/*.yml")
    return values(lambda key, place: (key, place) == ("name", 0), *files)


def is_shown(node: ast.AST, source: str) -> bool:
    """Return whether users read the docstring of a node: of a module as `__doc__`, of a command or a route as help."""
    if isinstance(node, ast.Module):
        return "=__doc__" in source
    decorators = node.decorator_list if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) else []
    return any(isinstance(decorator, ast.Call) for decorator in decorators)


def strings(node: ast.AST, source: str) -> Iterator[tuple[int, str]]:
    """Yield the strings in Python code, each with its line. A formatted string is one text."""
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.JoinedStr):
            parts = (part.value if isinstance(part, ast.Constant) else VALUE for part in child.values)
            yield child.lineno, "".join(map(str, parts))
        elif isinstance(child, ast.Constant) and isinstance(child.value, str):
            yield child.lineno, child.value
        elif isinstance(child, ast.Expr) and isinstance(child.value, ast.Constant) and not is_shown(node, source):
            continue  # a docstring for developers
        yield from strings(child, source)


def messages(*patterns: str) -> Iterator[Text]:
    """Yield the texts in Python files: messages, help, documentation of modules. Indented lines are no code there."""
    for path in (path for pattern in patterns for path in sorted(ROOT.glob(pattern))):
        source = path.read_text(encoding="utf-8")
        for line, text in strings(ast.parse(source), source):
            yield path, line, INDENT.sub("", text)


TEXTS: dict[str, Callable[[], Iterator[Text]]] = {
    "documentation": lambda: pages("README.md", "CHANGELOG.md", "docs/**/*.md", "app/README.md", "app/docs/**/*.md"),
    "READMEs of roles": lambda: pages("roles/*/README.md"),
    "argument specs": lambda: values(lambda key, _: key in {"description", "short_description"}, "roles/*/meta/*.yml"),
    "names": names,
    "alerts": lambda: values(
        lambda key, _: key in {"summary", "description"}, "roles/prometheus/files/rules/*.yml", "app/alerts/*.yml"
    ),
    "refusals": lambda: values(lambda key, _: key == "msg", "roles/*/vars/main.yml", "ansible/**/*.yml"),
    "commands": lambda: messages("freehold/**/*.py"),
    "modules": lambda: messages("ansible/plugins/**/*.py", "freehold_agent/**/*.py"),
    "order service": lambda: messages("app/src/**/*.py"),
    "dashboards": lambda: messages("dashboards/**/*.py"),
}


def findings(text: str, first: int = 1, *, is_name: bool = False) -> Iterator[str]:
    """Yield each wrong wording of a text, with its line and what to write instead."""
    prose = CODE.sub(lambda code: re.sub(r"\S", "`", code[0]), text)
    for names_only, pattern, better in wordings():
        for match in pattern.finditer(prose) if is_name or not names_only else ():
            line = first + prose.count("\n", 0, match.start())
            yield f"{line}: instead of `{' '.join(match[0].split())}` write: {better}"


@pytest.mark.parametrize("kind", TEXTS)
def test_texts_for_users_are_in_plain_words(kind: str) -> None:
    """The message has the file, the line and a replacement for each finding."""
    texts = list(TEXTS[kind]())
    assert texts
    found = dict.fromkeys(
        f"{path.relative_to(ROOT)}:{finding}"
        for path, line, text in texts
        for finding in findings(text, line, is_name=kind == "names")
    )
    if found:
        pytest.fail("\n".join(found), pytrace=False)


def test_a_wording_is_found_across_lines_and_not_in_code() -> None:
    """A page is wrapped anywhere, and names of files are not prose."""
    assert [finding.split(":")[0] for finding in findings("One\nin place\nof `figures`, [two](beside.md).")] == ["2"]


def test_code_has_messages_and_help_but_no_notes_for_developers() -> None:
    """A formatted message is read as a whole, so that wordings around its values are found."""
    source = """
def helper():
    "Notes for developers."
    raise ValueError(f"{host} is no {kind}")

@app.command("list")
def command():
    "Show the hosts."
"""
    found = [text for _, text in strings(ast.parse(source), source)]
    assert f"{VALUE} is no {VALUE}" in found
    assert "Show the hosts." in found
    assert "Notes for developers." not in found


def test_replacements_are_in_plain_words() -> None:
    """None of them is a wording that another line replaces."""
    assert [finding for _, _, better in wordings() for finding in findings(better)] == []
