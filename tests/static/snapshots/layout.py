"""The text of a snapshot. Hosts with the same content share it, and similar content is written as its differences."""

from collections.abc import Iterator
from difflib import SequenceMatcher

# By role, by the name of a file or module, and by host.
Texts = dict[str, dict[str, dict[str, str]]]
SHOWN_REMOVALS = 2


def files(name: str, texts: Texts) -> dict[str, str]:
    """Return the files of a case's snapshot, one for each role."""
    return {f"{name}/{role}.txt": "".join(_role(role, texts[role])) for role in texts}


def _role(role: str, texts: dict[str, dict[str, str]]) -> Iterator[str]:
    for name in sorted(texts):
        known: dict[str, str] = {}
        for text, hosts in _hosts(texts[name]).items():
            head = f"=== {role}: {name} on {' '.join(hosts)}"
            choices = [f"{head}, like {label} except\n{_changes(other, text)}" for other, label in known.items()]
            yield min([f"{head}\n{_ended(text)}", *choices], key=len)
            known[text] = hosts[0]


def _hosts(texts: dict[str, str]) -> dict[str, list[str]]:
    """Return the hosts that have each text."""
    found: dict[str, list[str]] = {}
    for host, text in sorted(texts.items()):
        found.setdefault(text, []).append(host)
    return found


def _ended(text: str) -> str:
    return text if text.endswith("\n") else f"{text}\n\\ no line break at the end\n"


def _changes(old: str, new: str) -> str:
    """Return a diff without line numbers, which would change with each line that a template gains."""
    before, after, lines = _ended(old).split("\n"), _ended(new).split("\n"), []
    for kind, start, end, new_start, new_end in SequenceMatcher(None, before, after, autojunk=False).get_opcodes():
        if kind == "equal":
            continue
        if start and (start == end or end - start > SHOWN_REMOVALS):
            lines.append(f"@ {before[start - 1]}")
        if end - start > SHOWN_REMOVALS:
            lines.append(f"- ({end - start} lines)")
        else:
            lines += [f"-{line}" for line in before[start:end]]
        lines += [f"+{line}" for line in after[new_start:new_end]]
    return "".join(f"{line}\n" for line in lines)
