"""The forms of the values of an entry of `services` that templates write as they are.

`needs`, `task`, `schedules`, `limits`, `publish`, `waf`, `volumes`, `writable` and `aliases` have readers of their own.
tests/inventory/test_texts.py tries every key.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Form:
    """A pattern for the whole value, and its description for users."""

    pattern: str
    right: str


# Printable ASCII without what ends a word in HAProxy's configuration: space, quotes, backslash and #.
_WORD = r"[!$%&(-\[\]-~]*"
_PATH = "[A-Za-z0-9._~!$&()*+,;=:@%/-]*"
_NUMBER = Form(r"[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)", "a number")
_VARIABLES = Form(r"\w[\w.-]*", "a list of names of variables")
# systemd would run the words after a lone semicolon as a second command, as root on the host.
_COMMAND = Form(r"(?!;\Z)[^\0]*", "a list of words without a lone `;`, which needs a shell: [sh, -c, 'a; b']")
_PACES = [f"scaling.{way}.{key}" for way in ("up", "down") for key in ("window_seconds", "step", "pause_seconds")]
FORMS = {
    "name": Form("[a-z][a-z0-9-]{0,39}", "at most 40 lowercase letters, digits and hyphens, starting with a letter"),
    "kind": Form("web|worker|task|tcp", "web, worker, task or tcp"),
    "hosts": Form(r"[\w.-]+", "a group of the inventory"),
    "health": Form(f"/{_WORD}", "a path such as /readyz"),
    # In the host proxy's `set-path`, % starts an expression.
    "metrics": Form(f"(?!.*%)/{_WORD}", "a path such as /metrics, without %"),
    "routes.host": Form("(?!-)[A-Za-z0-9.-]+", "a host name such as shop.example.com"),
    "routes.path": Form(f"/{_PATH}", "the path of a URL, such as /v1/"),
    "routes.end": Form(f"(?!-){_PATH}", "the end of a path, such as /events"),
    "routes.method": Form("[A-Za-z]+", "an HTTP method such as POST"),
    "egress": Form(r"[\w.-]+", "a list of names from topology_endpoints"),
    "scaling.metrics.name": Form("[a-z][a-z0-9_]*", "a name of lowercase letters, digits and _"),
    **dict.fromkeys(("secrets", "pre_deploy_secrets"), _VARIABLES),
    **dict.fromkeys(("command", "entrypoint", "pre_deploy"), _COMMAND),
    **dict.fromkeys(("number", "replicas", "port", "drain_seconds", "memory_mb", "cpus"), _NUMBER),
    **dict.fromkeys(("routes.timeout_ms", "routes.retries", "scaling.min", "scaling.max"), _NUMBER),
    **dict.fromkeys(("scaling.metrics.target", *_PACES), _NUMBER),
}
# Podman reads NAME=value from each line of a file, and skips comments.
SETTING = r"[^\s\0=#][^\s\0=]*"


def values_at(value: object, path: str) -> Iterator[object]:
    """Yield the values at a path such as routes.host, from all items of each list on the way."""
    if isinstance(value, list):
        for item in value:
            yield from values_at(item, path)
    elif not path:
        yield from [] if value is None else [value]
    elif isinstance(value, Mapping):
        key, _, rest = path.partition(".")
        yield from values_at(value.get(key), rest)


def visible(value: object) -> str:
    """Return a value in one line, with escapes for the characters that a terminal would not show."""
    return "".join(sign if sign.isprintable() else ascii(sign)[1:-1] for sign in str(value))


def text_problems(service: Mapping[str, Any]) -> list[str]:
    """Return a message for each value of the wrong form. It shows no command and no value of a setting."""
    name = visible(service.get("name"))
    problems = [
        f"`{key}` of {name} must be {form.right}" + ("" if form is _COMMAND else f" (it is {visible(value)})")
        for key, form in FORMS.items()
        # A task gets its command without a unit file.
        if key != "command" or not (service.get("task") or service.get("kind") == "task")
        for value in values_at(service, key)
        if value and not re.fullmatch(form.pattern, str(value))
    ]
    for key, value in settings.items() if isinstance(settings := service.get("settings"), Mapping) else ():
        if not re.fullmatch(SETTING, str(key)):
            problems.append(f"`settings` of {name} must have names such as LOG_LEVEL (it has {visible(key)})")
        elif re.search(r"[\r\n\0]", str(value)):
            problems.append(f"each of `settings` of {name} must be a single line ({visible(key)} has more)")
    return problems
