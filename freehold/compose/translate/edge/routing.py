"""Where a proxy sends requests, who reaches it, and which of its settings Freehold does not know."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field

from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate import ports

HEADERS = "The edge does not set the response headers of its proxy. Set those that you need in the application."
REDIRECT = "The edge does not redirect as `{}` of its proxy does. Add the names to `haproxy_redirects`."
# The edge sets these request headers too, or no access depends on them.
FORWARDED = "x-forwarded-(for|proto|protocol|scheme|ssl|host|server|port)|x-real-ip|x-scheme|upgrade|connection"


@dataclass(frozen=True)
class Rule:
    """Requests for a service. `is_private` if not everybody can send them. `unknown` settings apply to them."""

    service: Service
    host: str = ""
    path: str = "/"
    is_exact: bool = False
    port: int = 0
    is_private: bool = False
    unknown: tuple[str, ...] = ()


@dataclass
class Routing:
    """What is known of one proxy. Without `proxy`, it is outside the file, and open on the ports 80 and 443.

    `unknown` has the names of the settings that could concern any request. It has no values, which may be secret.
    """

    project: Project
    proxy: Service | None
    rules: list[Rule] = field(default_factory=list)
    unknown: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    def labels(self) -> dict[Service, dict[str, str]]:
        """Return the labels of the proxy, and of each service that runs."""
        found = {}
        for one in filter(None, (*self.project.active.values(), self.proxy)):
            given = one.fields.below("deploy").pairs("labels") | one.fields.pairs("labels")
            found[one] = {name: (value or "").strip() for name, value in given.items()}
        return found

    def target(self, url: str) -> tuple[Service, int] | None:
        """Return the service and the port behind an address for plain HTTP."""
        if not (found := re.fullmatch(r"(?:http://)?([\w.-]+)(?::([0-9]{1,5}))?", url)):
            return None
        port = found[2] or "80"
        for one in sorted(self.project.services, key=lambda one: bool(one.outcome)):
            if found[1] in one.hosts:
                return one, int(port)
            numbers = [each.number for each in ports.published(one) if each.outside == port]
            if numbers and found[1] in ("localhost", "127.0.0.1") and self.is_on_host:
                return one, numbers[0]
        return None

    @property
    def is_on_host(self) -> bool:
        """Return whether the proxy listens without `ports`."""
        return not self.proxy or self.proxy.fields.text("network_mode") == "host"

    def add(
        self,
        target: tuple[Service, int],
        hosts: Sequence[str],
        path: str,
        listeners: Sequence[str],
        unknown: Sequence[str] = (),
    ) -> None:
        """Add a rule for each host name. A `path` that ends with * is a prefix. A listener is [ADDRESS:]PORT."""
        service, port = target
        opened = [pair for one in listeners for pair in self._opened(one)]
        if self.proxy and not self.is_on_host and not self.proxy.networks & service.networks:
            opened = []
        if opened and not any({"80", "443"} & set(pair) for pair in opened):  # a firewall may guard such a port
            unknown = [*unknown, f"port {opened[0][1]}"]
        for host in hosts:
            if re.fullmatch(r"((\*\.)?\w[\w.-]*)?", host, re.ASCII) and re.fullmatch(
                r"/[\w./~@:-]*\*?", path, re.ASCII
            ):
                start = path.removesuffix("*")
                self.rules.append(Rule(service, host.lower(), start, start == path, port, not opened, tuple(unknown)))
            else:
                self.rules.append(Rule(service, is_private=not opened, unknown=(*unknown, "pattern of host or path")))

    def _opened(self, listener: str) -> list[tuple[str, str]]:
        """Return a listener's port with each port of the host that leads everybody to it."""
        address, _, port = listener.removesuffix("/tcp").rpartition(":")
        if address.strip("0.:[]*"):
            return []
        if not self.proxy or self.is_on_host:
            return [(port, port)]
        found = (one for one in ports.published(self.proxy) if not one.is_local and one.protocol != "udp")
        return [(port, one.outside or port) for one in found if str(one.number) == port]
