"""`purge`: remove responses from the cache of all edge hosts."""

import shlex

from freehold.operations.edge import edge_hosts
from freehold.terminal.progress import console

WORK = "/var/cache/edge-cache/work"
# HAProxy's own cache keeps a response for up to this long, by a clock of whole seconds.
SHORT_SECONDS = 2
NO_CACHE = "No cache runs here. It needs a route with `cache` (docs/deploy/protection.md#cache)."


def _expression(text: str) -> str:
    """Return a regular expression for a text. It has no backslashes, which varnishadm would read."""
    return "".join(".*" if sign == "*" else sign if sign.isalnum() else f"[{sign}]" for sign in text)


def condition(path: str, tag: str) -> list[str]:
    """Return the words of Varnish's condition for responses with this path and this tag. One can be empty."""
    found = ["&&", "obj.http.X-Freehold-Path", "~", f"^{_expression(path)}$"] if path else []
    found += ["&&", "obj.http.Cache-Tag", "~", f"(^|[,[:space:]]){_expression(tag)}([,[:space:]]|$)"] if tag else []
    return found[1:]


def run(inventory: str, path: str, tag: str) -> None:
    """Return when no edge host serves these responses any more."""
    script = f"systemctl is-active --quiet edge-cache || {{ echo {shlex.quote(NO_CACHE)}; exit 1; }}; "
    script += f"{shlex.join(['varnishadm', '-n', WORK, 'ban', *condition(path, tag)])} && sleep {SHORT_SECONDS}"
    hosts = edge_hosts.run(inventory, script, everywhere=True)
    console.print(f"Purged on {', '.join(hosts)}.")
