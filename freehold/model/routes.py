"""The key `routes` of a service: which requests the edge sends to it (docs/reference/edge.md)."""

from collections.abc import Iterator
from typing import Annotated, Self

from freehold.model import forms
from freehold.model.section import Place, Problem, Section

CACHES = ("off", "anonymous", "everybody")
_PATH = "[A-Za-z0-9._~!$&()*+,;=:@%/-]*"
_HOST = forms.optional_text(
    r"(?!-)[A-Za-z0-9.-]+|\*(\.[A-Za-z0-9-]+)+", "a host name such as shop.example.com or *.example.com"
)
STANDARD_TIMEOUT_MS = 3_600_000


def is_wildcard(host: str) -> bool:
    """Return whether a host name is one such as *.example.com."""
    return host.startswith("*.")


def wildcard_of(host: str) -> str:
    """Return the wildcard that includes a host name. As in a certificate, * stands for one label."""
    return f"*.{host.partition('.')[2]}"


class Route(Section, frozen=True):
    """Requests that the edge sends to a service."""

    example = "{path: /v1/}"

    path: Annotated[str, forms.optional_text(f"/{_PATH}", "the path of a URL, such as /v1/")] = "/"
    """Prefix: `/v1/orders` is that path and everything below it, `/v1/` everything below `/v1`."""
    exact: bool = False
    """Only the path itself, nothing below it."""
    host: Annotated[str, _HOST] = ""
    """Only requests for this host name. `*.example.com` is every name directly below `example.com`."""
    method: Annotated[str, forms.optional_text("[A-Za-z]+", "an HTTP method such as POST")] = ""
    """Only this HTTP method."""
    end: Annotated[str, forms.optional_text(f"(?!-){_PATH}", "the end of a path, such as /events")] = ""
    """Only paths that end like this, such as `/events` of `/v1/orders/ID/events`."""
    port: Annotated[int, forms.number(1, 65535)] | None = None
    """The port in the container, if it is not the `port` of the service."""
    protocol: Annotated[str, forms.one_of("http", "grpc")] = "http"
    """`grpc` sends HTTP/2 without TLS to the container, and implies `profile: standard`."""
    profile: Annotated[str, forms.one_of("strict", "standard")] = "strict"
    """`standard` accepts slow requests, large uploads and long polls. `strict` is for requests that are always fast."""
    timeout_ms: int = 2000
    """How long an attempt may send nothing: by default an hour with `profile: standard`. 0 is for streams: HAProxy
    closes them after a minute without data."""
    retries: int = 1
    """How often HAProxy may retry a request, each time on another host. Use more than one retry only for requests
    that are cheap to repeat."""
    retry_timeouts: bool = False
    """Whether HAProxy also retries after `timeout_ms`. The first attempt may still run, so a request can act twice."""
    retry_posts: bool = False
    """Whether HAProxy may retry a POST that has an `Idempotency-Key`."""
    cache: Annotated[object, forms.ANYTHING.but(schema={"enum": [*CACHES, False]})] = "off"
    """Whether the edge [caches public responses](../deploy/protection.md#cache): `anonymous` for requests without
    cookies and tokens, or `everybody` for all."""

    @property
    def cached_for(self) -> str:
        """`anonymous` or `everybody`, or empty without a cache. YAML reads `off` as false."""
        mode = str(self.cache or "off").strip().lower()
        return "" if mode == "off" else mode

    @property
    def is_grpc(self) -> bool:
        """Whether its requests stay HTTP/2 all the way."""
        return self.protocol == "grpc"

    @property
    def is_standard(self) -> bool:
        """Whether it has the profile for ordinary applications."""
        return self.profile == "standard"

    @property
    def entrance(self) -> str:
        """What follows `service-NAME` in the name of its backend in the host proxy, such as `.9000.grpc`."""
        return (f".{self.port}" if self.port else "") + ".grpc" * self.is_grpc

    def complete(self) -> Self:
        """Return the route with the defaults of its protocol and its profile."""
        route = self.with_defaults(profile="standard") if self.is_grpc else self
        return route.with_defaults(timeout_ms=STANDARD_TIMEOUT_MS) if route.is_standard else route

    def check(self, place: Place) -> Iterator[Problem]:
        """Yield a problem for an unknown `cache`, and for keys that gRPC cannot have."""
        if self.is_grpc and (self.retry_posts or not self.is_standard):
            key = "retry_posts" if self.retry_posts else "profile"
            yield Problem(
                f"routes.{key}",
                f"`{key}` of the route {self.path} of {place.owner} would break the streams of `protocol: grpc`: "
                "remove it",
            )
        if self.cached_for not in ("", *CACHES):
            yield Problem(
                "routes.cache",
                f"`cache` of the route {self.path} of {place.owner} must be one of {', '.join(CACHES)} "
                f"(it is {self.cached_for})",
            )
