"""The key `limits` of a service: how much one client or token may request (docs/deploy/protection.md#limits)."""

import re
from collections.abc import Iterator
from typing import Annotated, Any

from freehold.model import forms
from freehold.model.section import Place, Section, parse, plain

MAX_LIMITS = 8
_MAX_STATUSES = 20
# What each `count` counts without `statuses`, in HAProxy's notation.
_USUAL_STATUSES = {"errors": ("400:499",), "failed_logins": ("401", "403")}
_STATUSES = f"a list of at most {_MAX_STATUSES} HTTP statuses such as [401, 403]"


class Limit(Section, frozen=True):
    """How much the edge lets through to a service."""

    example = "{max: 100, seconds: 60}"

    max: Annotated[int, forms.number(1, 10**9 - 1).but(is_required=True)] = 0
    """How many are allowed."""
    seconds: Annotated[int, forms.number(1, 86400)] = 60
    """In this time, which slides. At most a day."""
    by: Annotated[str, forms.one_of("client", "token", "all")] = "client"
    """`client` counts for each address; `token` for each value of `Authorization`, and for each address without one;
    `all` counts all clients together."""
    count: Annotated[str, forms.one_of("requests", *_USUAL_STATUSES, "connections")] = "requests"
    """`requests`; `errors`, which are responses with 4xx; `failed_logins`, which are those with 401 or 403; or
    `connections`, which are requests in progress."""
    path: Annotated[str, forms.text("/[a-z0-9._~/-]*", "a path such as /login").in_any_case()] = "/"
    """Only this path and those below it, in any spelling."""
    method: Annotated[str, forms.text("[a-z]*", "an HTTP method such as POST").in_any_case()] = ""
    """Only this HTTP method."""
    statuses: Annotated[tuple[int, ...], forms.some(forms.number(200, 599), _STATUSES, high=_MAX_STATUSES)] = ()
    """Other statuses for `errors` or `failed_logins`. If your login form answers a wrong password with 200, set
    `[200]`."""

    def check(self, place: Place) -> Iterator[str]:
        """Yield a message for `statuses` that nothing counts."""
        if self.statuses and self.count not in _USUAL_STATUSES:
            yield f"{place.at('statuses')} must be left out with `count: {self.count}` (it is {list(self.statuses)})"

    def for_roles(self, service: str, number: int) -> dict[str, Any]:
        """Return it as HAProxy's templates print it."""
        is_concurrent = self.count == "connections"
        return plain(self) | {
            "service": service,
            "name": f"{service}-{number}",
            "number": number,
            "max": str(self.max),
            "seconds": "1" if is_concurrent else str(self.seconds),
            "path": re.sub("/+", "/", self.path + "/"),
            "method": self.method.upper(),
            "statuses": list(map(str, self.statuses or _USUAL_STATUSES.get(self.count, ()))),
            # A client is not to blame for what others send, or for a service that answers slowly.
            "is_offence": self.by != "all" and not is_concurrent,
        }


def read_limits(given: object, place: Place) -> tuple[Limit, ...]:
    """Return the limits of a service. A single one needs no list."""
    listed = forms.as_list(given or [])
    if len(listed) > MAX_LIMITS:
        place.report(f"{place.owner} can have at most {MAX_LIMITS} `limits` (it has {len(listed)})")
    numbered = enumerate(listed[:MAX_LIMITS], 1)
    limits = (parse(Limit, one, place.called(f"limit {number} of {place.owner}")) for number, one in numbered)
    return tuple(one for one in limits if one)
