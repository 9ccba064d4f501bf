"""The key `routes` of a service: which requests the edge sends to it (docs/reference/edge.md)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated

from freehold.model import forms
from freehold.model.section import Place, Problem, Section

CACHES = ("off", "anonymous", "everybody")
_PATH = "[A-Za-z0-9._~!$&()*+,;=:@%/-]*"


class Route(Section, frozen=True):
    """Requests that the edge sends to a service."""

    example = "{path: /v1/}"

    path: Annotated[str, forms.optional_text(f"/{_PATH}", "the path of a URL, such as /v1/")] = "/"
    """Prefix: `/v1/orders` is that path and everything below it, `/v1/` everything below `/v1`."""
    exact: bool = False
    """Only the path itself, nothing below it."""
    host: Annotated[str, forms.optional_text("(?!-)[A-Za-z0-9.-]+", "a host name such as shop.example.com")] = ""
    """Only requests for this host name."""
    method: Annotated[str, forms.optional_text("[A-Za-z]+", "an HTTP method such as POST")] = ""
    """Only this HTTP method."""
    end: Annotated[str, forms.optional_text(f"(?!-){_PATH}", "the end of a path, such as /events")] = ""
    """Only paths that end like this, such as `/events` of `/v1/orders/ID/events`."""
    timeout_ms: int = 2000
    """Time of one attempt. 0 is for streams: HAProxy closes them after a minute without data."""
    retries: int = 1
    """How often HAProxy may retry a request, each time on another host. Use more than one retry only for requests
    that are cheap to repeat."""
    retry_posts: bool = False
    """Whether HAProxy may retry a POST that has an `Idempotency-Key`."""
    cache: Annotated[object, forms.ANYTHING.but(schema={"enum": [*CACHES, False]})] = "off"
    """Whether the edge [caches public responses](../how-to/cache.md): `anonymous` for requests without cookies and
    tokens, or `everybody` for all."""

    @property
    def cached_for(self) -> str:
        """`anonymous` or `everybody`, or empty without a cache. YAML reads `off` as false."""
        mode = str(self.cache or "off").strip().lower()
        return "" if mode == "off" else mode

    def check(self, place: Place) -> Iterator[Problem]:
        """Yield a problem for an unknown `cache`."""
        if self.cached_for not in ("", *CACHES):
            yield Problem(
                "routes.cache",
                f"`cache` of the route {self.path} of {place.owner} must be one of {', '.join(CACHES)} "
                f"(it is {self.cached_for})",
            )
