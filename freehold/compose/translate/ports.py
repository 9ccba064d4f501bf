"""Find the ports of a service, and turn its `healthcheck` into the health path of its entry."""

import re
from dataclasses import dataclass, replace
from typing import Any

from freehold.compose.read.fields import Fields
from freehold.compose.read.service import Service
from freehold.compose.translate import known_images, program_keys

# SSH, mail, DNS, TLS, LDAP, databases, brokers and debuggers.
NOT_HTTP = {
    *(21, 22, 25, 53, 110, 143, 389, 443, 465, 587, 636, 993, 995, 1025, 1433, 1883, 1935, 2222, 3306, 5005, 5432),
    *(5672, 6379, 8443, 8883, 9092, 9229, 9443, 11211, 25565, 27017),
}
TLS = (443, 8443, 9443)
# Among several ports, one of these is likely the one that users open.
USUAL = (80, 8080, 3000, 8000)


@dataclass(frozen=True)
class Port:
    """An item of `ports`: the container's port, the host's, and whether it is bound to one address of the host."""

    number: int
    outside: str
    protocol: str
    is_local: bool

    @property
    def may_be_http(self) -> bool:
        """Return whether nothing shows that it has another protocol."""
        return self.protocol == "tcp" and self.number not in NOT_HTTP and self.outside not in ("22", "222", "2222")

    def __str__(self) -> str:
        return f"{self.number}/{self.protocol}".removesuffix("/tcp")


def published(service: Service) -> list[Port]:
    """Return its `ports`."""
    declared = Fields(service.document.content, "").below("networks")
    networks = [declared.below(name) for name in service.networks]
    usual = "".join(one.below("driver_opts").text("com.docker.network.bridge.host_binding_ipv4") for one in networks)
    is_internal, found = all(one.flag("internal") for one in networks), []
    for one in service.fields.each("ports"):
        if not 0 < (number := int(one.number("target"))) < 2**16:
            raise service.fields.wrong("ports", "a list of ports such as 8080:80")
        is_local = is_internal or bool((one.text("host_ip") or usual).strip("0.:[]"))
        found.append(Port(number, one.text("published"), one.text("protocol") or "tcp", is_local))
    # A port that is also open for UDP belongs to another protocol, except for HTTP/3.
    udp, tcp = ({one.number for one in found if one.protocol == name} for name in ("udp", "tcp"))
    both = (udp & tcp) - set(USUAL)
    return [replace(one, protocol="tcp+udp") if one.number in both else one for one in found]


def of_http(service: Service) -> int:
    """Return the port on which it most likely answers HTTP, or 0 if the file shows none."""
    if chosen := int(service.extension.number("port")):
        return chosen
    checked = program_keys.checked(service)[0]
    ports = [one for one in published(service) if one.may_be_http]
    ports.sort(key=lambda one: (one.is_local, one.outside != "80", one.number != checked, one.number not in USUAL))
    exposed = [int(found[0]) for text in service.fields.texts("expose") if (found := re.match("[0-9]{1,5}", text))]
    # Beside the ports that the file names, another one is likely for monitoring or administration.
    checked *= checked in (*USUAL, *exposed) or not (exposed or published(service))
    return next(
        (one for one in (*(port.number for port in ports), checked, *exposed) if one and one not in NOT_HTTP), 0
    )


def of_image(service: Service) -> int:
    """Return the port of HTTP among those that its image exposes, or 0."""
    ports = [one for one in (service.declared.ports if service.declared else ()) if one not in NOT_HTTP]
    return min(ports, key=lambda one: (one not in USUAL, one), default=0)


def keys(service: Service) -> dict[str, Any]:
    """Return `port` and `health`, as far as the file shows them."""
    if known_images.store_port(service) and not service.extension.values.get("port"):
        return {}
    port, (checked, path) = of_http(service), program_keys.checked(service)
    found: dict[str, Any] = {"port": port} if port else {}
    return found | ({"health": path} if checked and checked == port and _would_pass(service, path) else {})


def _would_pass(service: Service, path: str) -> bool:
    """Return whether the platform's check would pass too. It sends `Host: localhost`, and no other header."""
    test = " ".join(service.fields.below("healthcheck").texts("test"))
    allowed = [value for name, value in service.environment.items() if re.search("ALLOWED_?HOSTS$", name)]
    is_refused = any(not {"*", "localhost", ".localhost"} & set(re.findall(r"[\w.*-]+", value)) for value in allowed)
    return path != "/" and not is_refused and not re.search(r" (-[a-zA-Z]*[Hu]|--header|--user)\b", test)
