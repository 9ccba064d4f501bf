"""How this machine reaches the site: as users do, or through SSH if the site has a private address."""

import http.client
import socket
import ssl
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from ipaddress import IPv4Network, ip_address
from urllib.parse import urlsplit

from freehold.connect import tunnel
from freehold.connect.server_network import is_private
from freehold.errors import NoAnswerError
from freehold.inventory import resolved
from freehold.state import secrets

HTTPS = 443
ANSWER_SECONDS = 20


def private_address(inventory: str, url: str) -> str:
    """Return the address of a site if it is private, unless the hosts are on this machine, as those of a lab are."""
    if secrets.file(inventory):
        return ""
    try:
        address = socket.gethostbyname(urlsplit(url).hostname or "")
    except OSError, UnicodeError:  # the user's proxy may know the name
        return ""
    return address if is_private(IPv4Network(address)) else ""


@contextmanager
def proxy(inventory: str, url: str) -> Iterator[str]:
    """Yield the URL of a proxy for the requests to a site, or nothing if they need none.

    From this machine, a private address may lead nowhere, or to another machine. So an edge host connects to it.

    Raises:
        NoAnswerError: no edge host answers over SSH.
    """
    address = private_address(inventory, url)
    if not address:
        yield ""
        return
    failures = []
    for log_in in resolved.platform(inventory).own_log_ins("edge").values():
        with ExitStack() as stack:
            try:
                local = stack.enter_context(tunnel.to(log_in, address, urlsplit(url).port or HTTPS, as_proxy=True))
            except NoAnswerError as error:
                failures.append(str(error))
                continue
            yield f"http://{local}"
            return
    raise NoAnswerError("\n".join([f"{url} has a private address, and no edge host answers.", *failures]))


def avoids_proxy(url: str) -> bool:
    """Return whether the user has a proxy that is not to be used for a site, because the site has a private address."""
    if not urllib.request.getproxies().keys() & {"https", "all"}:
        return False
    try:
        return not ip_address(socket.gethostbyname(urlsplit(url).hostname or "")).is_global
    except OSError:  # the proxy may know the name
        return False


def request(url: str, context: ssl.SSLContext, through: str, form: bytes | None = None) -> http.client.HTTPResponse:
    """Return the answer of the site, without following a redirect. `through` is what `proxy` has yielded."""
    sent = urllib.request.Request(url, form)  # noqa: S310
    if through:  # a ProxyHandler would leave it out for the names in NO_PROXY
        sent.set_proxy(urlsplit(through).netloc, "https")
    proxies = urllib.request.ProxyHandler({} if through or avoids_proxy(url) else None)
    opener = urllib.request.build_opener(proxies, urllib.request.HTTPSHandler(context=context), _NoRedirect)
    answer: http.client.HTTPResponse = opener.open(sent, timeout=ANSWER_SECONDS)
    return answer


class _NoRedirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_: object, **__: object) -> None:
        return None
