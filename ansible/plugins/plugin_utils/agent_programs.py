"""Turn a module of the agent into one file that runs on a host (docs/decisions/0037-package-and-collection.md)."""

import re
from importlib.util import resolve_name
from pathlib import Path

PACKAGE = "freehold_agent"
FOLDER = Path(__file__).resolve().parents[1] / "module_utils"
# Modules of the agent import each other by relative names, because the collection has them under another one.
IMPORT = re.compile(r"^ *from (\.[\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)


def _file(name: str) -> Path:
    return FOLDER / f"{name.replace('.', '/')}.py"


def _collect(name: str, sources: dict[str, str]) -> None:
    sources[name] = _file(name).read_text(encoding="utf-8")
    for relative, members in IMPORT.findall(sources[name]):
        origin = resolve_name(relative, name.rpartition(".")[0])
        for imported in (origin, *(f"{origin}.{member}" for member in re.findall(r"\w+", members))):
            if imported not in sources and _file(imported).is_file():
                _collect(imported, sources)


def program(module: str) -> str:
    """Return the text of a program, such as `jobs.program`. One that imports no other module stays as it is."""
    name, sources = f"{PACKAGE}.{module}", dict[str, str]()
    _collect(name, sources)
    own = sources.pop(name)
    if not sources:
        return own
    text = own.partition("\n")[0] + "\n" + _file(f"{PACKAGE}.loader").read_text(encoding="utf-8")
    for one, source in [*sorted(sources.items()), (name, own)]:
        before = text.count("\n")
        text += f"SOURCES.add({one!r}, {before}, r'''{source}''')\n\n"
    return f"{text}SOURCES.run({name!r})\n"
