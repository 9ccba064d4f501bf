"""Limits for Ansible's masking of secrets, which replaces each value of a vault wherever it appears in the output."""

from collections.abc import Iterator
from contextlib import contextmanager

from ansible.module_utils._internal._secrets import _secret_masker

# A vault also has all values of a Compose project's .env, such as "1". To mask those would garble each address and
# count, and the places would give the value away.
SHORTEST_SECRET = 8

_matcher = _secret_masker._matcher
_spans = _matcher.spans


def leave_short_values() -> None:
    """Mask only values that are long enough for a password."""
    _matcher.spans = lambda text: [(start, end) for start, end in _spans(text) if end - start >= SHORTEST_SECRET]


@contextmanager
def unmasked() -> Iterator[None]:
    """Let secrets into the results that are read, and the text that is displayed, meanwhile."""
    before, _matcher.spans = _matcher.spans, lambda _text: []
    try:
        yield
    finally:
        _matcher.spans = before
