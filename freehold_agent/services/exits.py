"""Say why a container has ended: its last lines, and the likely cause."""

from __future__ import annotations

import json
import re

from ..processes import run

LINES = 20
# The first pattern that the end of a unit's journal has.
CAUSES = (
    (r"[Ee]xec format error", "The image is for another architecture than the hosts'."),
    (r"executable file .*not found|status=127", "The image lacks the program of `command` or `entrypoint`."),
    (r"oom-kill|OOM killer", "It ran out of memory. Raise its limit."),
    (r"Read-only file system", "It writes to a read-only folder. Add that to `writable`, or make it a volume."),
    (r"No space left on device", "Its disk is full. Raise `disk_mb`, or write to a volume."),
    (r"KeyError: '[A-Z][A-Z0-9_]*'|(?i:variable.*(not set|required|missing))", "A variable is not set."),
    (r"ModuleNotFoundError|Cannot find module|ClassNotFoundException", "The image lacks a part of the program."),
    (r"SyntaxError", "The program has a syntax error."),
    (r"(?i)connection refused|name or service not known|could not (translate|resolve)", "It cannot reach a server."),
    (r"(?i)permission denied|operation not permitted", "Its user may not do what the last lines name."),
    (r"Deactivated successfully", "It ends with status 0. If it should run once, it needs `kind: job`."),
)


def explain(entries: list[dict[str, object]]) -> str:
    """Return the last lines of the last container among entries of the journal, how it ended, and the likely cause."""
    texts = [(str(one.get("CONTAINER_ID", "")), _text(one.get("MESSAGE"))) for one in entries]
    last = next((container for container, _ in reversed(texts) if container), "")
    # Without a line of its own, Podman has said why it did not start.
    lines = [text for container, text in texts if container == last][-LINES:]
    ends = [text for text in _ends(entries) if re.search("status=|Deactivated|oom-kill", text)]
    shown = "\n".join(dict.fromkeys(lines) if not last else lines + ends[-1:])
    cause = next((cause for pattern, cause in CAUSES if re.search(pattern, shown)), "")
    return f"{shown}\nLikely cause: {cause}" if cause else shown


def _ends(entries: list[dict[str, object]]) -> list[str]:
    """Return systemd's lines on how runs ended. When a crash ends the back-off, it also reports a success."""
    found, has_failed = [], False
    for text in (_text(one.get("MESSAGE")) for one in entries if "CONTAINER_ID" not in one):
        if re.search("status=|oom-kill|Failed with result", text) or ("Deactivated" in text and not has_failed):
            found.append(text)
        has_failed = "Main process exited" in text or (has_failed and not re.search("Deactivated|Failed with", text))
    return found


def _text(message: object) -> str:
    """Return a line without control characters. The journal gives one that has them as a list of bytes."""
    text = bytes(message).decode(errors="replace") if isinstance(message, list) else str(message or "")
    return re.sub(r"\x1b\[[0-9;]*m|[\x00-\x08\x0b-\x1f\x7f]", "", text).rstrip()[:500]


def has_crashed(unit: str, seconds: float) -> bool:
    """Return whether the last run of a unit has ended with another status than 0."""
    return not any("Deactivated" in text for text in _ends(_entries(unit, seconds))[-1:])


def last_words(unit: str, seconds: float) -> str:
    """Return `explain` for the last seconds of a unit."""
    return explain(_entries(unit, seconds))


def _entries(unit: str, seconds: float) -> list[dict[str, object]]:
    options = ("--output=json", "--output-fields=MESSAGE,CONTAINER_ID", "--lines=200", f"--since=-{seconds + 2:.0f}s")
    found = run("journalctl", "--no-pager", "--quiet", "--all", f"--unit={unit}", *options, check=False)
    return [json.loads(line) for line in found.split("\n") if line]
