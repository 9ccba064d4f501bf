"""Choose the names of the next order, so that no name keeps the others from their certificate."""

from __future__ import annotations

from .certificates import Certificate
from .names import Doubt
from .settings import Settings


def orders(
    settings: Settings, certificate: Certificate | None, doubts: list[Doubt], *, is_due: bool
) -> tuple[list[list[str]], list[Doubt]]:
    """Return the lists of names that are worth an order, and the doubts that make it wait.

    The first list has the most names. Each failure moves on to the next, because an authority refuses a whole order for
    one name. A name of the present certificate is only left out after a failure: this host's doubt may be wrong.
    """
    wanted = set(settings.names)
    held = wanted & certificate.names if certificate else set()
    doubted = {doubt.name for doubt in doubts}
    # Behind NAT, no name answers, and the authority may see other addresses than this host.
    likely = wanted - doubted or {doubt.name for doubt in doubts if not doubt.is_certain} or wanted
    kept, new = held & likely, likely - held
    if not (new or is_due):
        return [], []
    choices = [held | new, kept | new, *([kept] if is_due and kept else []), *(kept | {name} for name in sorted(new))]
    lists = dict.fromkeys(tuple(name for name in settings.names if name in one) for one in choices)
    return list(map(list, lists)), [doubt for doubt in doubts if doubt.name in likely]
