"""Limits for Ansible's masking of secrets, which replaces each value of a vault wherever it appears in the output."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from ansible.module_utils._internal._secrets import _secret_masker

from freehold.state import secret_versions

# To mask a value such as "1" would garble each address and count, and the places would give the value away.
SHORTEST_SECRET = 4
# What Freehold notes in a vault next to the secrets: their states, and the steps and ways of a rotation.
_harmless = {
    *(secret_versions.GIVEN, secret_versions.GENERATED, secret_versions.REMOVED),
    *("accept", "switch", "forget", "spare", "both", "others", "at once"),
}

_matcher = _secret_masker._matcher
_spans = _matcher.spans


def leave_harmless_values() -> None:
    """Mask each value of a vault, except the shortest ones and Freehold's own notes."""
    _matcher.spans = lambda text: [
        (start, end)
        for start, end in _spans(text)
        if end - start >= SHORTEST_SECRET and text[start:end] not in _harmless
    ]


def leave_operators(variables: Mapping[str, Any]) -> None:
    """Do not mask the names of those who have set the secrets of services, such as root."""
    if isinstance(stored := variables.get(secret_versions.VARIABLE), Mapping):
        _harmless.update(one["by"] for named in stored.values() for versions in named.values() for one in versions)


@contextmanager
def unmasked() -> Iterator[None]:
    """Let secrets into the results that are read, and the text that is displayed, meanwhile."""
    before, _matcher.spans = _matcher.spans, lambda _text: []
    try:
        yield
    finally:
        _matcher.spans = before
